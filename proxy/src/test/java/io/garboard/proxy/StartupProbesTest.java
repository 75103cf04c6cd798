package io.garboard.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.util.DomainSocketAddress;
import io.garboard.config.ListenUrl;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs epoll")
class StartupProbesTest {
    @Test
    void isAliveAndNotReady(@TempDir Path directory) throws Exception {
        Path socket = directory.resolve("metrics");
        ProxyConfig config = ProxyConfig.builder(RunningProxy.VERSIONS)
                .clientUrls(List.of(ListenUrl.parse("http://127.0.0.1:0")))
                .metricsUrls(List.of(ListenUrl.parse("unix://" + socket)))
                .build();
        StartupProbes probes = new StartupProbes(config, "converting");
        try (probes) {
            var client = WebClient.builder(
                            SessionProtocol.H1C, DomainSocketAddress.of(socket).asEndpoint())
                    .responseTimeoutMillis(0)
                    .build()
                    .blocking();
            assertThat(Stream.of("/livez", "/health?exclude=NOSPACE&serializable=true", "/health", "/readyz")
                            .map(path -> client.get(path).status().code()))
                    .containsExactly(200, 200, 503, 503);
            assertThat(client.get("/readyz").contentUtf8()).contains("converting");
        }
    }
}

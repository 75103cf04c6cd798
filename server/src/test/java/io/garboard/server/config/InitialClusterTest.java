package io.garboard.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InitialClusterTest {

    private static InitialCluster cluster(String advertised, String listed) throws Exception {
        List<String> flags =
                List.of("--name=a", "--initial-advertise-peer-urls=" + advertised, "--initial-cluster=" + listed);
        return InitialCluster.of(ConfigLoader.parse(flags, Map.of()).values());
    }

    @Test
    void urlsAreComparedByAddressAndKeepTheirSpelling() throws Exception {
        InitialCluster cluster = cluster("http://[::1]:1", "a=http://[::0001]:1,,b=http://[::1]:2,");
        cluster.checkBootstrap();
        assertThat(cluster.ownUrls()).containsExactly("http://[::0001]:1");
        assertThat(cluster.nameOf(List.of("http://[0::1]:2"))).isEqualTo("b");
        assertThat(cluster.nameOf(List.of("http://[::1]:3"))).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://127.0.0.1:1", "http://127.0.0.2:1", "http://127.0.0.1:2"})
    void anotherAddressIsAnError(String url) {
        assertThatThrownBy(() -> cluster("http://127.0.0.1:1", "a=" + url).checkBootstrap())
                .hasMessageContaining("missing from");
    }
}

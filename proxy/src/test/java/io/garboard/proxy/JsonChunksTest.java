package io.garboard.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.config.ListenUrl;
import io.garboard.etcd.wire.WatchResponse;
import io.garboard.proxy.tls.TestAuthority;
import io.garboard.proxy.tls.TlsConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import javax.net.SocketFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonChunksTest {

    @ParameterizedTest
    @ValueSource(strings = {"http", "https"})
    void eachChunkOfAStreamIsOneMessage(String scheme, @TempDir Path directory) throws Exception {
        TestAuthority authority = new TestAuthority("ca");
        Path cert = directory.resolve("cert.pem");
        Path key = directory.resolve("key.pem");
        TestAuthority.writePair(authority.issue("server", "127.0.0.1"), cert, key);
        SocketFactory sockets =
                scheme.equals("https") ? authority.trusted().getSocketFactory() : SocketFactory.getDefault();
        try (RunningProxy proxy = new RunningProxy(
                        config -> config.clientUrls(List.of(ListenUrl.parse(scheme + "://127.0.0.1:0")))
                                .tls(TlsConfig.of(cert, key)));
                RawHttp1 client = new RawHttp1(sockets.createSocket(
                        InetAddress.getLoopbackAddress(), proxy.url().port()))) {
            String create = "{\"create_request\":{\"key\":\"aw==\"}}";
            client.send(
                    "POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: " + create.length() + "\r\n\r\n" + create);
            assertThat(client.readStatus()).isEqualTo("200");
            while (!Objects.requireNonNull(client.readLine()).isEmpty()) {
                // Skips the headers.
            }
            assertThat(readChunk(client)).contains("created");

            List<Integer> sizes = List.of(1, 2, 20_000, 3, 3_000_000, 4);
            var stream = proxy.member.watch().streams.get(0);
            // The lock makes the proxy find all responses at once.
            synchronized (stream) {
                sizes.forEach(size -> stream.push(WatchResponse.newBuilder()
                        .setCancelReason("x".repeat(size))
                        .build()));
            }
            for (int size : sizes) {
                assertThat(readChunk(client))
                        .isEqualTo("{\"result\":{\"cancel_reason\":\"" + "x".repeat(size) + "\"}}");
            }
        }
    }

    private static String readChunk(RawHttp1 client) throws IOException {
        int sizeBytes = Integer.parseInt(Objects.requireNonNull(client.readLine()), 16);
        String line = Objects.requireNonNull(client.readLine());
        assertThat(sizeBytes).as("the chunk's size").isEqualTo(line.length() + 1);
        assertThat(client.readLine()).isEmpty();
        return line;
    }
}

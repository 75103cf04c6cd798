package io.garboard.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpProxyTest {

    @ParameterizedTest
    @CsvSource({
        "HTTPS_PROXY, https, CONNECT s3.invalid:443",
        "https_proxy, https, CONNECT s3.invalid:443",
        "HTTP_PROXY, https, CONNECT s3.invalid:443",
        "http_proxy, http, DELETE http://s3.invalid"
    })
    void requestsGoThroughTheProxyWithItsPassword(
            String variable, String scheme, String request, @TempDir Path directory) throws IOException {
        List<String> authorized = new CopyOnWriteArrayList<>();
        String password = "Basic " + Base64.getEncoder().encodeToString("me:p@ss".getBytes(StandardCharsets.UTF_8));
        try (ScriptedServer proxy = new ScriptedServer(exchange -> {
                    if (exchange.header("Proxy-Authorization")
                            .filter(password::equals)
                            .isPresent()) {
                        authorized.add(exchange.head().get(0));
                        exchange.respond(403, "none", 0, "");
                    } else {
                        exchange.send(String.join(
                                "\r\n",
                                "HTTP/1.1 407 X",
                                "Proxy-Authenticate: Basic realm=test",
                                "Connection: close",
                                "Content-Length: 0",
                                "",
                                ""));
                    }
                });
                BackupStore store = open(
                        directory,
                        Map.of(variable, "me:p%40ss@127.0.0.1:" + proxy.port()),
                        scheme + "://s3.invalid",
                        "true")) {
            assertThatThrownBy(() -> store.delete("a")).isInstanceOf(IOException.class);
        }

        assertThat(authorized).isNotEmpty().allMatch(line -> line.startsWith(request));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "''                    | s3.example.com | true",
                "*                     | s3.example.com | false",
                "a.test, Example.com   | s3.example.com | false",
                ".example.com          | s3.example.com | false",
                "*.example.com         | s3.example.com | false",
                "ample.com             | s3.example.com | true",
                "s3.example.com:443    | s3.example.com | false",
                "s3.example.com:9000   | s3.example.com | true",
                "10.0.0.0/8            | s3.example.com | true",
                "10.0.0.0/8            | 10.200.0.1     | false",
                "10.0.0.0/9            | 10.200.0.1     | true",
                "10.0.0.1              | 10.0.0.1       | false",
                "10.0.0.1:443          | 10.0.0.1       | false",
                "10.0.0.1              | 10.0.0.11      | true",
                "fd00::/8              | fd00::1        | false",
                "[fd00:0::1]:443       | [fd00::1]      | false",
                "::/0                  | 10.0.0.1       | true",
                "''                    | localhost      | false",
                "''                    | 127.0.0.1      | false"
            })
    void noProxyNamesDomainsAddressesAndBlocks(String noProxy, String host, boolean proxied) throws IOException {
        assertThat(ProxyVariables.read(Map.of("HTTPS_PROXY", "proxy.invalid", "no_proxy", noProxy), "https")
                        .orElseThrow()
                        .covers(host, 443))
                .isEqualTo(proxied);
    }

    @Test
    void loopbackIsReachedDirectly(@TempDir Path directory) throws IOException {
        try (ScriptedServer server = new ScriptedServer(exchange -> exchange.respond(204, "none", 0, ""));
                ScriptedServer proxy = new ScriptedServer(exchange -> exchange.respond(403, "none", 0, ""));
                BackupStore store = open(
                        directory,
                        Map.of("HTTP_PROXY", "127.0.0.1:" + proxy.port()),
                        "http://127.0.0.1:" + server.port(),
                        "true")) {
            store.delete("a");
        }
    }

    @Test
    void httpsProxyIsNotForHttp() throws IOException {
        assertThat(ProxyVariables.read(Map.of("HTTPS_PROXY", "proxy.invalid"), "http"))
                .isEmpty();
    }

    @Test
    void aMalformedValueIsNotQuoted(@TempDir Path directory) {
        assertThatThrownBy(() -> open(
                        directory, Map.of("HTTPS_PROXY", "http://me:top secret@proxy"), "https://s3.invalid", "true"))
                .hasMessageContaining("HTTPS_PROXY")
                .hasMessageNotContaining("secret")
                .hasNoCause();
    }

    @Test
    void aSocksProxyThatIsNotNeededIsNoError(@TempDir Path directory) throws IOException {
        String socks = "socks5://127.0.0.1:1080";
        open(directory, Map.of("HTTPS_PROXY", socks, "NO_PROXY", ".invalid"), "https://s3.invalid", "true")
                .close();
        try (ScriptedServer server = new ScriptedServer(exchange -> exchange.respond(204, "none", 0, ""));
                BackupStore store =
                        open(directory, Map.of("HTTP_PROXY", socks), "http://127.0.0.1:" + server.port(), "true")) {
            store.delete("a");
        }
    }

    @Test
    void aSocksProxyThatIsNeededIsNeverBypassed(@TempDir Path directory) throws IOException {
        try (BackupStore store = open(
                directory,
                Map.of("HTTPS_PROXY", "socks5://me:secret@127.0.0.1:1080", "NO_PROXY", ".test"),
                "https://s3.invalid",
                "true")) {
            assertThatThrownBy(() -> store.delete("a"))
                    .isInstanceOf(IOException.class)
                    .hasMessageContainingAll("HTTPS_PROXY", "add s3.invalid to NO_PROXY")
                    .hasMessageNotContaining("secret");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "true, s3.invalid",
        "yes, s3.invalid",
        "On, s3.invalid",
        "no, bucket.s3.invalid",
        "OFF, bucket.s3.invalid"
    })
    void pathStyleTakesYamlsBooleans(String pathStyle, String host, @TempDir Path directory) throws IOException {
        List<String> hosts = new CopyOnWriteArrayList<>();
        try (ScriptedServer proxy = new ScriptedServer(exchange -> {
                    hosts.add(exchange.header("Host").orElse(""));
                    exchange.respond(204, "none", 0, "");
                });
                BackupStore store = open(
                        directory, Map.of("HTTP_PROXY", "127.0.0.1:" + proxy.port()), "http://s3.invalid", pathStyle)) {
            store.delete("a");
        }

        assertThat(hosts).containsExactly(host);
    }

    private static BackupStore open(Path directory, Map<String, String> environment, String endpoint, String pathStyle)
            throws IOException {
        Path credentials = Files.writeString(
                directory.resolve("credentials"), "[default]\naws_access_key_id=a\naws_secret_access_key=b\n");
        return new S3StoreProvider(environment)
                .open(Map.of(
                        "bucket",
                        "bucket",
                        "endpoint",
                        endpoint,
                        "pathStyle",
                        pathStyle,
                        "credentialsFile",
                        credentials.toString()));
    }
}

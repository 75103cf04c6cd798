package io.garboard.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.config.ListenUrl;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ConsolePagesTest {

    /** What pages, modules and style sheets name. */
    private static final Pattern REFERENCE =
            Pattern.compile("(?:href|src)=\"([^\"#$]+)\"|(?:from|import) '([^']+)'|url\\(([^)]+)\\)");

    private final RunningProxy proxy =
            new RunningProxy(config -> config.consoleUrls(List.of(ListenUrl.parse("http://localhost:0"))));
    private final URI console =
            URI.create("http://localhost:" + proxy.server.consoleUrls().get(0).port() + "/");
    private final HttpClient client = HttpClient.newHttpClient();

    @AfterEach
    void stop() {
        proxy.close();
    }

    private HttpResponse<String> get(URI uri) throws IOException, InterruptedException {
        return client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
    }

    private HttpResponse<String> post(String path, String origin) throws IOException, InterruptedException {
        return client.send(
                HttpRequest.newBuilder(console.resolve(path))
                        .header("origin", origin)
                        .POST(BodyPublishers.ofString("{}"))
                        .build(),
                BodyHandlers.ofString());
    }

    @Test
    void everythingThatThePageNeedsIsServedHere() throws Exception {
        Set<URI> seen = new HashSet<>(Set.of(console));
        Deque<URI> left = new ArrayDeque<>(seen);
        while (!left.isEmpty()) {
            URI uri = left.remove();
            HttpResponse<String> file = get(uri);
            assertThat(file.statusCode()).as("%s", uri).isEqualTo(200);
            assertThat(file.headers().firstValue("content-security-policy"))
                    .hasValue("default-src 'self'; frame-ancestors 'none'");
            // The library is one file, which names its sources in comments.
            Matcher references = REFERENCE.matcher(uri.getPath().startsWith("/lib/") ? "" : file.body());
            while (references.find()) {
                String name = references.group(1) != null
                        ? references.group(1)
                        : references.group(2) != null ? references.group(2) : references.group(3);
                URI next = uri.resolve(name);
                assertThat(next.getAuthority()).as("%s in %s", name, uri).isEqualTo(console.getAuthority());
                if (seen.add(next)) {
                    left.add(next);
                }
            }
        }
        assertThat(seen).hasSizeGreaterThan(10);
    }

    @Test
    void crossOriginRequestsAreRefused() throws Exception {
        String own = "http://" + console.getAuthority();
        assertThat(post("/v3/console/traffic", own).statusCode()).isEqualTo(200);
        for (String other : List.of("http://page.example", "null", own + "0", "https" + own.substring(4))) {
            HttpResponse<String> refused = post("/v3/console/traffic", other);
            assertThat(refused.statusCode()).as(other).isEqualTo(403);
            assertThat(refused.headers().firstValue("access-control-allow-origin"))
                    .isEmpty();
        }
    }

    /** A page whose name leads here all of a sudden (DNS rebinding) is its own origin. */
    @Test
    void unknownHostHeaderIsRefused() throws Exception {
        try (RawHttp1 page = new RawHttp1(console.getPort())) {
            String authority = "page.example:" + console.getPort();
            page.send("POST /v3/console/traffic HTTP/1.1\r\nHost: " + authority + "\r\nOrigin: http://" + authority
                    + "\r\nContent-Length: 2\r\n\r\n{}");
            assertThat(page.readStatus()).isEqualTo("421");
        }
    }

    @Test
    void valuesAreNotServedHere() throws Exception {
        String own = "http://" + console.getAuthority();
        for (String path : List.of("/v3/kv/range", "/v3/kv/txn", "/v3/watch", "/v3/maintenance/snapshot", "/metrics")) {
            assertThat(post(path, own).statusCode()).as(path).isIn(404, 405);
        }
    }
}

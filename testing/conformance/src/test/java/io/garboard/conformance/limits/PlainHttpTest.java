package io.garboard.conformance.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What is asked over HTTP/1.1, as a browser would ask it, gets the answers of a real etcd. The page for a host name that is
 * not known has its own words, and where nothing is, etcd says besides which origins may read that.
 */
@Tag("conformance")
class PlainHttpTest {

    private static final int SILENCE_MILLIS = 60_000;
    private static final String KNOWN = "Host: good.example:2379\r\n";
    private static final String PAGE = KNOWN + "Origin: http://page.example\r\n";
    private static final String GRPC = "Content-Type: application/grpc\r\nContent-Length: 8\r\n";
    private static final String RANGE = "\0\0\0\0\3\n\1k";

    /** Everything up to the empty line, but for the version in the first line. */
    private static final List<String> REQUESTS = List.of(
            "GET /health|" + KNOWN,
            "GET /health|Host: good.example\r\n",
            "GET /health|Host: [::1]:2379\r\n",
            "GET /health|" + PAGE,
            "GET /health|" + KNOWN + "Origin: http://ui.example:80\r\n",
            "GET /health|" + KNOWN + "Connection: Upgrade\r\nUpgrade: websocket\r\n",
            "GET /health|" + KNOWN
                    + "Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n",
            "OPTIONS /health|" + PAGE,
            "POST /health|" + PAGE + "Content-Length: 0\r\n",
            "POST /livez|" + PAGE + "Content-Length: 0\r\n",
            "POST /version|" + PAGE + "Content-Length: 0\r\n",
            "GET /livez|" + KNOWN,
            "GET /readyz|" + KNOWN,
            "GET /nope|" + KNOWN,
            "POST /etcdserverpb.KV/Range|" + KNOWN + GRPC,
            "POST /etcdserverpb.KV/Range|" + PAGE + GRPC);

    private static final List<String> FROM_UNKNOWN_HOSTS = List.of(
            "GET /health|Host: page.example\r\n",
            "GET /version|Host: page.example:2379\r\n",
            "GET /metrics|Host: 127.0.0.1\r\n",
            "GET /readyz|Host: good.example:80:80\r\n");

    /** The headers are those that browsers go by. */
    private record Response(String status, Map<String, String> headers, String body) {}

    @Test
    void isAnsweredAsByEtcd() throws Exception {
        String[] flags = {"--host-whitelist=good.example,::1", "--cors=http://ui.example:80"};
        SoftAssertions softly = new SoftAssertions();
        try (ServerProcess etcd = ServerProcess.launch(ServerKind.ETCD, flags);
                ServerProcess other = ServerProcess.launch(ServerKind.firstUnderTest(), flags)) {
            for (String request : REQUESTS) {
                softly.assertThat(ask(other, request)).as(request).isEqualTo(ask(etcd, request));
            }
            for (String request : FROM_UNKNOWN_HOSTS) {
                assertThat(ask(etcd, request).status()).as(request).startsWith("421");
                softly.assertThat(ask(other, request).status()).as(request).startsWith("421");
            }
        }
        softly.assertAll();
    }

    private static Response ask(ServerProcess server, String request) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.clientPort())) {
            socket.setSoTimeout(SILENCE_MILLIS);
            String body = request.contains(GRPC) ? RANGE : "";
            String text = request.replace("|", " HTTP/1.1\r\n") + "\r\n" + body;
            socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
            return read(new DataInputStream(socket.getInputStream()));
        }
    }

    private static Response read(DataInputStream in) throws IOException {
        String status = line(in).substring("HTTP/1.1 ".length());
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String line = line(in); !line.isEmpty(); line = line(in)) {
            int colon = line.indexOf(':');
            headers.put(line.substring(0, colon), line.substring(colon + 1).trim());
        }
        headers.remove("date");
        byte[] body = new byte[Integer.parseInt(headers.getOrDefault("content-length", "0"))];
        in.readFully(body);
        return new Response(status, headers, new String(body, StandardCharsets.UTF_8));
    }

    private static String line(DataInputStream in) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int c = in.readUnsignedByte(); c != '\n'; c = in.readUnsignedByte()) {
            line.append((char) c);
        }
        return line.toString().trim();
    }
}

package io.garboard.conformance.attack;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Http2Frames;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Who never says what it wants does not keep its connection for ever, on whatever port. */
@Tag("conformance")
class SilentConnectionsTest {

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Where a client may stop: before the first byte, and in the first line of either protocol or right after it. */
    private static final List<String> BEGINNINGS =
            List.of("", "GET /heal", Http2Frames.PREFACE.substring(0, 12), Http2Frames.PREFACE);

    @Test
    void areClosed() throws Exception {
        Map<String, SilentConnection> silent = new TreeMap<>();
        try (Victim server = Victim.start()) {
            Map<String, Integer> ports = Map.of(
                    "client", server.clientPort(),
                    "TLS", server.tlsPort(),
                    "peer", server.peerPort(),
                    "metrics", server.metricsPort());
            for (Map.Entry<String, Integer> port : ports.entrySet()) {
                for (String beginning : BEGINNINGS) {
                    String name = port.getKey() + " port after '" + beginning.replace("\r\n", " ") + "'";
                    silent.put(name, new SilentConnection(port.getValue(), beginning));
                }
            }
            Await.until(PATIENCE, () -> "still open: " + silent.keySet(), () -> {
                silent.values().removeIf(SilentConnection::isClosed);
                return silent.isEmpty();
            });
        } finally {
            for (SilentConnection connection : silent.values()) {
                connection.close();
            }
        }
    }
}

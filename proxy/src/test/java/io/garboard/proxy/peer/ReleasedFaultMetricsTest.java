package io.garboard.proxy.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Released metrics that appear only after a fault, so that a healthy cluster cannot show them. */
class ReleasedFaultMetricsTest {
    @Test
    void allAreStillExported() {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        PeerMetrics.ForMember peer = new PeerMetrics(registry, 1).of(2);
        peer.activated();
        peer.deactivated();
        peer.sendFailed();
        peer.receiveFailed();
        for (boolean success : List.of(true, false)) {
            peer.sendingSnapshot().ended(success);
            peer.receivingSnapshot().ended(success);
        }
        List<String> names = registry.getMeters().stream()
                .map(meter -> meter.getId().getName())
                .toList();
        assertThat(names)
                .contains(
                        "etcd_network_disconnected_peers_total",
                        "etcd_network_peer_sent_failures_total",
                        "etcd_network_peer_received_failures_total");
        for (String suffix : List.of("success", "failures", "inflights_total", "total_duration_seconds")) {
            assertThat(names)
                    .contains("etcd_network_snapshot_send_" + suffix, "etcd_network_snapshot_receive_" + suffix);
        }
    }
}

package io.garboard.proxy.peer;

import io.garboard.config.ListenUrl;
import io.garboard.core.task.HeapLimit;
import io.garboard.proxy.Versions;
import io.garboard.proxy.tls.PeerTlsConfig;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a member's peer network.
 *
 * @param listenUrls where other members connect
 * @param tls used by listeners and outgoing connections whose URL scheme requires TLS; null if not configured
 * @param versions served on {@code GET /version}
 * @param reusePort whether listeners set SO_REUSEPORT
 */
public record PeerConfig(
        long clusterId,
        long memberId,
        List<ListenUrl> listenUrls,
        @Nullable PeerTlsConfig tls,
        Versions versions,
        Timing timing,
        Limits limits,
        boolean reusePort) {

    public PeerConfig {
        listenUrls = List.copyOf(listenUrls);
        for (ListenUrl url : listenUrls) {
            if (url.scheme().isTls() && tls == null) {
                throw new IllegalArgumentException("cannot listen on TLS for " + url
                        + ": KeyFile and CertFile are not presented (--peer-cert-file, --peer-key-file)");
            }
        }
    }

    /**
     * The timeouts and intervals of the peer network.
     *
     * @param connectMillis the TCP connect timeout; connecting and the handshake together may take twice as long
     * @param probeMillis the interval between liveness probes on a connection
     * @param silenceMillis how long to wait for a probe's echo before disconnecting; tripled for the bulk stream
     * @param backoffMinMillis the backoff after all of a member's URLs have failed; doubles with each round
     * @param backoffMaxMillis the maximum backoff
     */
    public record Timing(
            long connectMillis, long probeMillis, long silenceMillis, long backoffMinMillis, long backoffMaxMillis) {

        /** The default timing. As in etcd, a connection counts as dead after 5 s without a response. */
        public static final Timing DEFAULT = new Timing(2_000, 1_000, 5_000, 50, 1_000);

        public Timing {
            if (connectMillis <= 0 || probeMillis <= 0 || silenceMillis <= 0 || backoffMinMillis <= 0) {
                throw new IllegalArgumentException("peer timing: times must be positive");
            }
            if (backoffMaxMillis < backoffMinMillis) {
                throw new IllegalArgumentException(
                        "backoffMaxMillis: " + backoffMaxMillis + " (expected: >= " + backoffMinMillis + ")");
            }
        }

        public Timing withProbes(long everyMillis, long deadAfterMillis) {
            return new Timing(connectMillis, everyMillis, deadAfterMillis, backoffMinMillis, backoffMaxMillis);
        }
    }

    /**
     * The limits on traffic to one peer.
     *
     * @param queuedMessages the capacity of each stream's send queue; further messages are dropped
     * @param controlBytes the capacity of the control stream's queue; see {@link StreamKind}
     * @param bulkBytes the capacity of the bulk stream's queue, which its last message may exceed
     * @param frameBytes the largest message that is sent or accepted
     * @param callsInFlight the maximum number of concurrent calls
     */
    public record Limits(int queuedMessages, int controlBytes, int bulkBytes, int frameBytes, int callsInFlight) {

        /** A stalled connection fills the bulk queue with resends. A healthy one needs Raft's 4 MiB in flight, and their framing. */
        public static final Limits DEFAULT =
                new Limits(4096, 4 << 20, Math.clamp(HeapLimit.PEER_QUEUE.value(), 5 << 20, 32 << 20), 256 << 20, 4096);

        public Limits {
            if (queuedMessages < 1 || controlBytes < 1 || bulkBytes < 1 || frameBytes < 1 || callsInFlight < 1) {
                throw new IllegalArgumentException("peer limits must be positive");
            }
        }
    }
}

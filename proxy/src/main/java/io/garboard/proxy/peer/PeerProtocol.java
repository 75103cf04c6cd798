package io.garboard.proxy.peer;

import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import io.garboard.core.membership.PeerUrls;
import io.garboard.core.peer.MessageWriter;
import io.netty.util.AsciiString;
import java.util.List;

/**
 * Names and numbers of the protocol between members.
 *
 * <p>Every request says who asks whom: protocol version, cluster, sender, receiver, the ids in hexadecimal. A stream is one
 * request that does not end; its body is frames, its response echoes probes:
 *
 * <pre>
 * frame    = length (4 bytes, big-endian, of what follows) content
 * content  = 0 nonce (8 bytes)       a probe: the nonce comes back in the response
 *          | message                 as MessageWriter writes it; its first byte is never 0
 * </pre>
 */
final class PeerProtocol {

    static final int VERSION = MessageWriter.VERSION;

    static final String BASE = "/garboard/peer/";
    static final String MESSAGES = BASE + "messages/";
    static final String CALL = BASE + "call";
    static final String SNAPSHOT = BASE + "snapshot";
    /** A {@code ManagedStatus}. Needs no handshake: the caller may have no cluster yet. */
    static final String STATUS = BASE + "status";

    /** The same for a caller that waits on etcd's data. Every member answers it, self-managed or not. */
    static final String IMPORT = BASE + "import";

    static final AsciiString VERSION_HEADER = AsciiString.cached("garboard-protocol");
    static final AsciiString CLUSTER = AsciiString.cached("garboard-cluster");
    static final AsciiString FROM = AsciiString.cached("garboard-from");
    static final AsciiString TO = AsciiString.cached("garboard-to");

    /** Where the sender of a stream is reached, separated by commas; absent if it does not know yet. */
    static final AsciiString PEER_URLS = AsciiString.cached("garboard-peer-urls");

    /**
     * There if the sender of a stream, or of the answer to one, holds nothing but what its cluster was founded with: it has
     * never run, or has lost its data.
     */
    static final AsciiString NO_HISTORY = AsciiString.cached("garboard-no-history");

    /** There if the sender of a stream has a leader, and knows that its receiver has run. Earlier releases send none. */
    static final AsciiString RECEIVER_IS_MISSED = AsciiString.cached("garboard-receiver-is-missed");

    /** The same for c9857fa0, which itself sends it without a leader too. */
    static final AsciiString RECEIVER_HAS_RUN = AsciiString.cached("garboard-receiver-has-run");

    /** The peer URLs at which the sender of a status request asks to be added, separated by commas. */
    static final AsciiString JOIN_AT = AsciiString.cached("garboard-join-at");

    /** Random for each start: of the sender of a stream, or of the response to one. Earlier releases send none. */
    static final AsciiString PROCESS = AsciiString.cached("garboard-process");

    /** The advertised peer URLs of the sender of a stream, if they are not those in the member list. */
    static final AsciiString MOVED_TO = AsciiString.cached("garboard-moved-to");

    /** The {@code HistoryOrigin} of the sender of a stream, or of the response to one. Earlier releases send none. */
    static final AsciiString ORIGIN = AsciiString.cached("garboard-origin");

    static final AsciiString SNAPSHOT_LEADER_TERM = AsciiString.cached("garboard-snapshot-leader-term");
    static final AsciiString SNAPSHOT_INDEX = AsciiString.cached("garboard-snapshot-index");
    static final AsciiString SNAPSHOT_TERM = AsciiString.cached("garboard-snapshot-term");
    static final AsciiString SNAPSHOT_FILE = AsciiString.cached("garboard-snapshot-file");
    static final AsciiString SNAPSHOT_SIZE = AsciiString.cached("garboard-snapshot-size");
    static final AsciiString SNAPSHOT_FROM_BYTE = AsciiString.cached("garboard-snapshot-from-byte");

    /** What the receiver of a snapshot says last if all is well. */
    static final String DELIVERED = "delivered";

    static final int LENGTH_BYTES = Integer.BYTES;
    static final byte PROBE = 0;
    static final int PROBE_BYTES = 1 + Long.BYTES;

    /** Echoed unasked while data arrives and no probe does, as behind a large entry on a slow link. Earlier releases ignore it. */
    static final long PROGRESS_NONCE = 0;

    // What etcd answers on its peer port as well.

    static final String MEMBERS = "/members";
    static final String VERSION_PATH = "/version";
    static final AsciiString CLUSTER_ID = AsciiString.cached("x-etcd-cluster-id");

    private PeerProtocol() {}

    /** Whether the sender, a Garboard or an etcd, takes the receiver for a member of its cluster. */
    static boolean isForMember(RequestHeaders headers) {
        return headers.contains(TO)
                || headers.contains(CLUSTER_ID)
                || headers.path().equals(IMPORT);
    }

    /** The URLs in a header, sorted; empty if it is absent or invalid. */
    static List<String> urls(HttpHeaders headers, AsciiString name) {
        String text = headers.get(name, "");
        List<String> parsed = text.isEmpty() ? null : PeerUrls.parse(List.of(text.split(",", -1)));
        return parsed == null ? List.of() : parsed.stream().sorted().toList();
    }

    /** The headers of a request from one member to another. */
    static RequestHeadersBuilder request(long clusterId, long from, long to, String path) {
        return RequestHeaders.builder(HttpMethod.POST, path)
                .contentType(MediaType.OCTET_STREAM)
                .add(VERSION_HEADER, Integer.toString(VERSION))
                .add(CLUSTER, Long.toHexString(clusterId))
                .add(FROM, Long.toHexString(from))
                .add(TO, Long.toHexString(to));
    }
}

package io.garboard.proxy.peer;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.garboard.core.peer.PeerAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Accepts message streams from peers. A new stream replaces the old one of the same peer and kind. Thread-safe. */
final class StreamService {

    /** The idle timeout, in multiples of {@code silenceMillis}. A dead host never closes its streams. */
    private static final int IDLE_TIMEOUT_FACTOR = 6;

    private record Key(long from, StreamKind kind) {}

    private final PeerContext context;
    private final Handshake handshake;
    private final PeerLinks links;
    private final Map<Key, InboundStream> open = new ConcurrentHashMap<>();

    StreamService(PeerContext context, Handshake handshake, PeerLinks links) {
        this.links = links;
        this.context = context;
        this.handshake = handshake;
    }

    HttpService of(StreamKind kind) {
        return (request, http) -> serve(kind, request, http);
    }

    private HttpResponse serve(StreamKind kind, ServiceRequestContext request, HttpRequest http) {
        Handshake.Refusal refusal = handshake.check(http.headers());
        if (refusal != null) {
            return refusal.response();
        }
        long from = Handshake.from(http.headers());
        PeerLink link = links.find(from);
        if (link != null && !link.admits(http.headers())) {
            return new Handshake.Refusal(HttpStatus.PRECONDITION_FAILED, Handshake.DUPLICATE_PROCESS).response();
        }
        String peerUrls = http.headers().get(PeerProtocol.PEER_URLS, "");
        if (!peerUrls.isEmpty()) {
            context.handler().peerConnected(new PeerAddress(from, List.of(peerUrls.split(","))));
        }
        Key key = new Key(from, kind);
        InboundStream stream = new InboundStream(from, kind, context, request, ended -> {
            if (open.remove(key, ended) && kind == StreamKind.CONTROL && link != null) {
                link.inboundStreamClosed();
            }
        });
        InboundStream before = open.put(key, stream);
        if (before != null) {
            before.close("the member has opened a new stream");
        }
        return stream.serve(
                http, IDLE_TIMEOUT_FACTOR * context.config().timing().silenceMillis());
    }

    /** Closes the streams of removed members, so that they reconnect and learn of their removal in the handshake. */
    void closeStreamsOfRemovedMembers() {
        for (InboundStream stream : open.values()) {
            if (context.handler().isRemoved(stream.from())) {
                stream.close(Handshake.REMOVED);
            }
        }
    }
}

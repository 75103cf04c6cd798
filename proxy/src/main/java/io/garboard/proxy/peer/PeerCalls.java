package io.garboard.proxy.peer;

import com.google.protobuf.InvalidProtocolBufferException;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpStatus;
import io.garboard.core.peer.PeerCallback;
import io.garboard.core.peer.PeerFailure;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.peer.wire.PeerResponse;
import java.net.ConnectException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends unary calls to other members, on the connection of the control stream. Thread-safe. */
final class PeerCalls {

    private static final Logger LOG = LoggerFactory.getLogger(PeerCalls.class);

    private final PeerContext context;
    private final PeerLinks links;
    private final Map<Long, AtomicInteger> inFlight = new ConcurrentHashMap<>();

    PeerCalls(PeerContext context, PeerLinks links) {
        this.context = context;
        this.links = links;
    }

    void call(long memberId, PeerRequest request, long timeoutMillis, PeerCallback callback) {
        PeerLink link = links.find(memberId);
        PeerConnection client = link == null ? null : link.client();
        AtomicInteger count = inFlight.computeIfAbsent(memberId, _ -> new AtomicInteger());
        if (link == null
                || client == null
                || timeoutMillis <= 0
                || count.incrementAndGet() > context.config().limits().callsInFlight()) {
            if (client != null && timeoutMillis > 0) {
                count.decrementAndGet();
            }
            callback.fail(PeerFailure.UNREACHABLE);
            return;
        }
        PeerConfig config = context.config();
        HttpRequest http = HttpRequest.of(
                PeerProtocol.request(config.clusterId(), config.memberId(), memberId, PeerProtocol.CALL)
                        .build(),
                HttpData.wrap(request.toByteArray()));
        var _ = client.call(http, timeoutMillis).handle((response, failure) -> {
            count.decrementAndGet();
            completeCallback(response, failure, callback, link, client);
            return null;
        });
    }

    private static void completeCallback(
            @Nullable AggregatedHttpResponse response,
            @Nullable Throwable failure,
            PeerCallback callback,
            PeerLink link,
            PeerConnection client) {
        if (response == null) {
            callback.fail(kindOf(failure));
            return;
        }
        if (!response.status().equals(HttpStatus.OK)) {
            // After a 5xx the peer may have executed the request, so that must not be reported as REFUSED.
            callback.fail(response.status().isServerError() ? PeerFailure.CONNECTION_LOST : PeerFailure.REFUSED);
            return;
        }
        try {
            PeerResponse parsed = PeerResponse.parseFrom(response.content().array());
            // The health checks ask every member for its version every two seconds, with or without a leader.
            link.releaseReported(client, parsed.getVersion().getGarboardVersion());
            callback.respond(parsed);
        } catch (InvalidProtocolBufferException e) {
            LOG.warn("a member's response to a call is malformed: {}", e.getMessage());
            callback.fail(PeerFailure.CONNECTION_LOST);
        }
    }

    private static PeerFailure kindOf(@Nullable Throwable failure) {
        Throwable cause = failure == null ? null : ConnectionFailures.root(failure);
        if (cause instanceof ConnectException) {
            return PeerFailure.UNREACHABLE;
        }
        return cause instanceof TimeoutException ? PeerFailure.TIMEOUT : PeerFailure.CONNECTION_LOST;
    }
}

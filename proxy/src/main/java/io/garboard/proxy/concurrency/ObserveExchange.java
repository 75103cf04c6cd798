package io.garboard.proxy.concurrency;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.election.LeaderRequest;
import io.garboard.etcd.election.LeaderResponse;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.WatchResponse;
import io.garboard.proxy.call.PolledExchange;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * One Observe call: streams each successive leader of an election, and every change of its value. A leader that comes
 * and goes between two reads is missed, but the current one is always reported.
 *
 * <p>Source: {@code Observe} of etcd's {@code client/v3/concurrency/election.go}.
 */
final class ObserveExchange extends PolledExchange<LeaderRequest, LeaderResponse> {

    private final Services services;
    private Contenders contenders = new Contenders(ByteString.EMPTY);
    /** Watches the leader's key, or the election's whole key range while there is no leader. */
    private @Nullable WatchStream watch;

    private boolean hasLeader;
    /** The responses to send. Bounded by the events of one watch response. */
    private final Queue<LeaderResponse> pending = new ArrayDeque<>();

    ObserveExchange(Opening<LeaderResponse> opening, Services services) {
        super(opening);
        this.services = services;
    }

    @Override
    protected void received(LeaderRequest request) {
        contenders = new Contenders(request.getName());
        if (keep(2L * request.getName().size())) {
            readLeader();
        }
    }

    private void readLeader() {
        ask(services.kv()::range, contenders.owner(), this::onLeaderRead, this::failed);
    }

    private void readLeaderLater() {
        stopWatching();
        later(ConcurrencyErrors.RETRY_MILLIS, this::readLeader);
    }

    private void failed(EtcdError error, String text) {
        if (ConcurrencyErrors.isRetryable(error)) {
            readLeaderLater();
        } else {
            end(ConcurrencyErrors.unknown(text));
        }
    }

    private void onLeaderRead(RangeResponse response) {
        if (!isOpen()) {
            return;
        }
        List<KeyValue> owner = Contenders.rows(response);
        if (owner.isEmpty()) {
            hasLeader = false;
            watch(contenders.from(), contenders.to(), response.getHeader().getRevision() + 1);
        } else {
            follow(response.getHeader(), owner.get(0));
        }
    }

    private void follow(ResponseHeader header, KeyValue leader) {
        hasLeader = true;
        queueResponse(header, leader);
        watch(leader.getKey(), ByteString.EMPTY, header.getRevision() + 1);
        schedulePump();
    }

    private void queueResponse(ResponseHeader header, KeyValue leader) {
        pending.add(LeaderResponse.newBuilder().setHeader(header).setKv(leader).build());
    }

    private void watch(ByteString from, ByteString to, long fromRevision) {
        stopWatching();
        WatchStream stream = services.watch().open(context(), this::schedulePump);
        watch = stream;
        stream.create(WatchCreateRequest.newBuilder()
                .setKey(from)
                .setRangeEnd(to)
                .setStartRevision(fromRevision)
                .build());
    }

    private void stopWatching() {
        if (watch != null) {
            watch.close();
            watch = null;
        }
    }

    @Override
    protected @Nullable LeaderResponse poll() {
        while (pending.isEmpty() && watch != null) {
            WatchResponse next = watch.poll();
            if (next != null) {
                take(next);
            } else if (watch.ended() != null) {
                readLeaderLater();
            } else {
                return null;
            }
        }
        return pending.poll();
    }

    private void take(WatchResponse response) {
        if (response.getCanceled()) {
            readLeaderLater();
            return;
        }
        for (ByteString encoded : response.getEventsList()) {
            Event event = Contenders.parse(Event.parser(), encoded);
            boolean deleted = event.getType() == Event.EventType.DELETE;
            if (hasLeader && deleted) {
                stopWatching();
                readLeader();
                return;
            }
            if (hasLeader) {
                queueResponse(response.getHeader(), event.getKv());
            } else if (!deleted) {
                // The first key created is the leader. Follow it from its own revision; the header may have a later
                // one.
                long revision = event.getKv().getModRevision();
                follow(response.getHeader().toBuilder().setRevision(revision).build(), event.getKv());
                return;
            }
        }
    }

    @Override
    protected @Nullable Status ending() {
        return null;
    }

    @Override
    protected void closed() {
        stopWatching();
    }
}

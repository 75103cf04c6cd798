package io.garboard.simulation.keys;

import com.google.protobuf.ByteString;
import io.garboard.core.service.Member;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import io.garboard.simulation.keys.World.Promise;
import java.io.IOException;

/** Watches all keys through one process, and stops reading for up to a minute at a time. */
final class LaggingWatcher {
    private final Site site;
    private final World world;
    private final Machine machine;
    private final Member process;
    private final Clients clients;
    private final WatchStream stream;
    private long revision;
    private long asleepUntilMillis;

    LaggingWatcher(Site site, Machine machine, Clients clients) {
        this.site = site;
        this.world = site.world;
        this.machine = machine;
        this.process = machine.clients;
        this.clients = clients;
        revision = Math.max(0, site.store.member.header().getRevision() - world.random.nextInt(20));
        stream = process.watch().open(RequestContext.INTERNAL, () -> {});
        stream.create(WatchCreateRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(Clients.FIRST))
                .setRangeEnd(ByteString.copyFromUtf8(Clients.END))
                .setStartRevision(revision + 1)
                .setPrevKv(world.oneIn(2))
                .build());
    }

    /** Reads what has arrived, unless it is asleep. Returns false once the watch is over. */
    @SuppressWarnings("ReferenceEquality") // each process has its own instance
    boolean step() {
        if (process != machine.clients) {
            return false;
        }
        if (world.millis() < asleepUntilMillis) {
            return true;
        }
        for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
            if (response.getCanceled()) {
                String reason = response.getCancelReason();
                boolean isCompacted = response.getCompactRevision() > revision;
                world.require(
                        Promise.NO_CIPHERTEXT,
                        isCompacted || !machine.holds(site.needed()),
                        () -> machine + " has the keys, and cancelled a watcher: " + reason);
                return false;
            }
            response.getEventsList().forEach(this::check);
        }
        world.require(
                Promise.NO_CIPHERTEXT, stream.ended() == null, () -> machine + " ended a watch: " + stream.ended());
        asleepUntilMillis = world.millis() + (world.oneIn(3) ? world.random.nextInt(60_000) : 0);
        return true;
    }

    private void check(ByteString encoded) {
        Event event;
        try {
            event = Event.parseFrom(encoded);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
        long next = event.getKv().getModRevision();
        world.require(
                Promise.NO_CIPHERTEXT,
                next >= revision
                        && clients.writes.subMap(revision, false, next, false).isEmpty(),
                () -> machine + " sent revision " + next + " after " + revision);
        revision = next;
        clients.check(machine, event.getKv());
        if (event.hasPrevKv()) {
            clients.check(machine, event.getPrevKv());
        }
    }

    void close() {
        stream.close();
    }
}

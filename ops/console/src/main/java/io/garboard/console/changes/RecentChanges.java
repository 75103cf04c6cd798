package io.garboard.console.changes;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.console.KeyReader;
import io.garboard.console.wire.Change;
import io.garboard.console.wire.ChangesResponse;
import io.garboard.core.service.Ranges;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchService;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Collects the latest changes under each requested prefix. A prefix is watched from its first request until at least 30
 * seconds after its last. Confined to one thread.
 */
public final class RecentChanges implements AutoCloseable {

    private static final int CHANGES_SHOWN = 100;
    private static final int KEY_BYTES_SHOWN = 2_048;
    private static final int PREFIXES_MAX = 16;
    private static final long IDLE_TIMEOUT_MILLIS = 30_000;
    /** The limit on events that one request processes. Further events are skipped, as no user could read them. */
    private static final int EVENTS_MAX = 20_000;

    private final WatchService watch;
    private final InstantSource clock;
    private final Map<ByteString, Watched> prefixes = new HashMap<>();

    public RecentChanges(WatchService watch, InstantSource clock) {
        this.watch = watch;
        this.clock = clock;
    }

    /** The watch on one prefix. Between requests, its events wait in the member's bounded watch queue. */
    private final class Watched {
        private final ByteString prefix;
        private final Deque<Change> changes = new ArrayDeque<>();
        private WatchStream stream;
        private long lastPollMillis;
        private long events;

        Watched(ByteString prefix) {
            this.prefix = prefix;
            this.stream = open();
        }

        private WatchStream open() {
            WatchStream opened = watch.open(RequestContext.INTERNAL, () -> {});
            opened.create(WatchCreateRequest.newBuilder()
                    .setKey(prefix.isEmpty() ? KeyReader.ALL : prefix)
                    .setRangeEnd(Ranges.prefixEnd(prefix))
                    .build());
            return opened;
        }

        private void reopen() {
            stream.close();
            stream = open();
        }

        void drainEvents() throws InvalidProtocolBufferException {
            long before = events;
            for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
                for (ByteString event : response.getEventsList()) {
                    add(Event.parseFrom(event));
                }
                if (response.getCanceled() || events - before > EVENTS_MAX) {
                    reopen();
                    return;
                }
            }
            if (stream.ended() != null) {
                reopen();
            }
        }

        private void add(Event event) {
            events++;
            ByteString key = event.getKv().getKey();
            changes.addFirst(Change.newBuilder()
                    .setKey(ByteString.copyFrom(key.asReadOnlyByteBuffer(), Math.min(key.size(), KEY_BYTES_SHOWN)))
                    .setRevision(event.getKv().getModRevision())
                    .setVersion(event.getKv().getVersion())
                    .setBytes(event.getKv().getValue().size())
                    .build());
            if (changes.size() > CHANGES_SHOWN) {
                changes.removeLast();
            }
        }
    }

    /**
     * Returns the latest changes under a prefix. The first call starts watching it.
     *
     * @throws IOException if too many prefixes are being watched
     */
    public ChangesResponse poll(ByteString prefix) throws IOException {
        sweep();
        if (prefixes.size() >= PREFIXES_MAX && !prefixes.containsKey(prefix)) {
            throw new IOException(
                    "changes under " + PREFIXES_MAX + " prefixes are already being watched: try again later");
        }
        Watched watched = prefixes.computeIfAbsent(prefix, Watched::new);
        watched.lastPollMillis = clock.millis();
        watched.drainEvents();
        return ChangesResponse.newBuilder()
                .addAllChanges(watched.changes)
                .setCount(watched.events)
                .build();
    }

    /** Closes the watches on prefixes that have not been requested recently. */
    public void sweep() {
        long now = clock.millis();
        prefixes.values().removeIf(watched -> closeIfOld(watched, now));
    }

    private static boolean closeIfOld(Watched watched, long now) {
        boolean isOld = now - watched.lastPollMillis > IDLE_TIMEOUT_MILLIS;
        if (isOld) {
            watched.stream.close();
        }
        return isOld;
    }

    @Override
    public void close() {
        prefixes.values().forEach(watched -> watched.stream.close());
        prefixes.clear();
    }
}

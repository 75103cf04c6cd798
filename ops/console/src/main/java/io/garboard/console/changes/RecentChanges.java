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
 * The latest changes under each prefix that somebody asks for, from the first question on and for half a minute after the
 * last. Confined to one thread.
 */
public final class RecentChanges implements AutoCloseable {

    private static final int CHANGES_SHOWN = 100;
    private static final int KEY_BYTES_SHOWN = 2_048;
    private static final int PREFIXES_MAX = 16;
    private static final long GIVEN_UP_MILLIS = 30_000;
    /** More than that between two questions nobody can read: what is behind them is skipped. */
    private static final int EVENTS_MAX = 20_000;

    private final WatchService watch;
    private final InstantSource clock;
    private final Map<ByteString, Watched> prefixes = new HashMap<>();

    public RecentChanges(WatchService watch, InstantSource clock) {
        this.watch = watch;
        this.clock = clock;
    }

    /** Events wait in the member until they are asked for: what that may take has a bound there. */
    private final class Watched {
        private final ByteString prefix;
        private final Deque<Change> changes = new ArrayDeque<>();
        private WatchStream stream;
        private long askedMillis;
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

        void take() throws InvalidProtocolBufferException {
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
     * What has changed since somebody began to ask.
     *
     * @throws IOException if too many prefixes are asked for at a time
     */
    public ChangesResponse ask(ByteString prefix) throws IOException {
        sweep();
        if (prefixes.size() >= PREFIXES_MAX && !prefixes.containsKey(prefix)) {
            throw new IOException(
                    "changes under " + PREFIXES_MAX + " prefixes are already being watched: try again later");
        }
        Watched watched = prefixes.computeIfAbsent(prefix, Watched::new);
        watched.askedMillis = clock.millis();
        watched.take();
        return ChangesResponse.newBuilder()
                .addAllChanges(watched.changes)
                .setCount(watched.events)
                .build();
    }

    /** Gives up what nobody has asked for lately. */
    public void sweep() {
        long now = clock.millis();
        prefixes.values().removeIf(watched -> closeIfOld(watched, now));
    }

    private static boolean closeIfOld(Watched watched, long now) {
        boolean isOld = now - watched.askedMillis > GIVEN_UP_MILLIS;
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

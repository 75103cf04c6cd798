package io.garboard.migration;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Streams all changes of a cluster from a start revision, one revision at a time and without gaps. A broken watch is
 * reopened where it left off. Confined to one thread.
 */
final class RevisionStream implements AutoCloseable {

    private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[1]);
    private static final long PAUSE_MILLIS = 200;

    /** The events of one revision, in order. */
    record Change(long revision, List<Event> events) {}

    /** Thrown if the next revision has been compacted, so that the stream cannot continue. */
    static final class CompactedException extends IOException {

        private static final long serialVersionUID = 1;

        CompactedException(String message) {
            super(message);
        }
    }

    private final Cluster source;
    private final Semaphore ready = new Semaphore(0);
    private final Queue<Change> changes = new ArrayDeque<>();
    private @Nullable WatchStream stream;
    private long nextRevision;

    RevisionStream(Cluster source, long nextRevision) {
        this.source = source;
        this.nextRevision = nextRevision;
    }

    /** Returns the next change, or null on timeout. */
    @Nullable
    Change next(long timeoutMillis) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        while (changes.isEmpty()) {
            WatchStream open = stream == null ? open() : stream;
            WatchResponse response = open.poll();
            if (response != null) {
                take(response);
            } else if (open.ended() != null) {
                reopenLater(open, open.ended());
            } else if (!ready.tryAcquire(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                return null;
            } else {
                ready.drainPermits();
            }
        }
        return changes.remove();
    }

    private WatchStream open() {
        WatchStream opened = source.member().watch().open(source.context(), ready::release);
        opened.create(WatchCreateRequest.newBuilder()
                .setKey(FIRST_KEY)
                .setRangeEnd(FIRST_KEY)
                .setStartRevision(nextRevision)
                .build());
        stream = opened;
        return opened;
    }

    private void reopenLater(WatchStream ended, @Nullable EtcdError reason) throws InterruptedException {
        ended.close();
        stream = null;
        if (reason != null) {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        }
    }

    private void take(WatchResponse response) throws IOException {
        if (response.getCanceled()) {
            if (response.getCompactRevision() > 0) {
                throw new CompactedException(source.name() + " has compacted revision " + nextRevision
                        + ", which the copy needs next: restart the migration from a newer snapshot");
            }
            throw new IOException(source.name() + " rejected the watch: " + response.getCancelReason());
        }
        List<Event> events = new ArrayList<>();
        for (ByteString encoded : response.getEventsList()) {
            Event event = Event.parseFrom(encoded);
            if (!events.isEmpty() && event.getKv().getModRevision() != nextRevision) {
                add(events);
                events = new ArrayList<>();
            }
            if (event.getKv().getModRevision() != nextRevision) {
                throw new IOException(source.name() + " has sent revision "
                        + event.getKv().getModRevision() + " and not " + nextRevision);
            }
            events.add(event);
        }
        if (!events.isEmpty()) {
            add(events);
        }
    }

    private void add(List<Event> events) {
        changes.add(new Change(nextRevision++, events));
    }

    @Override
    public void close() {
        if (stream != null) {
            stream.close();
        }
    }
}

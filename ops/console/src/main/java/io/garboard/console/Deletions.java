package io.garboard.console;

import com.google.protobuf.ByteString;
import io.garboard.core.service.MemberMetric;
import io.garboard.core.service.MemberMetrics;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchService;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/** Finds a key's recent deletion with a watch on the history, since a range request does not show deletions. */
record Deletions(WatchService watch, MemberMetrics metrics) {

    // The search is bounded, because the watch reads every key's history, and garboard status waits for this thread.
    private static final long REVISIONS_MAX = 50_000;
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long POLL_MILLIS = 10;
    private static final long PROGRESS_WATCH_ID = -1;

    /** Returns the revision of the key's last deletion, or 0 if that is not known. Blocks. */
    long last(ByteString key) throws IOException, InterruptedException {
        long current = metrics.value(MemberMetric.CURRENT_REVISION);
        long compacted = Math.max(0, metrics.value(MemberMetric.COMPACT_REVISION));
        if (compacted >= current) {
            return 0;
        }
        WatchStream stream = watch.open(RequestContext.INTERNAL, () -> {});
        try {
            stream.create(WatchCreateRequest.newBuilder()
                    .setKey(key)
                    .setStartRevision(Math.max(compacted, current - REVISIONS_MAX) + 1)
                    .addFilters(WatchCreateRequest.FilterType.NOPUT)
                    .build());
            return lastEvent(stream);
        } finally {
            stream.close();
        }
    }

    /** Returns 0 unless the watch catches up, since an event before that may not be the last. */
    private static long lastEvent(WatchStream stream) throws IOException, InterruptedException {
        long revision = 0;
        long beganNanos = System.nanoTime();
        while (stream.ended() == null && System.nanoTime() - beganNanos < TIMEOUT_NANOS) {
            // A progress request gets no response while the watch is behind, so it has to be repeated.
            stream.requestProgress();
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            for (WatchResponse response = stream.poll(); response != null; response = stream.poll()) {
                if (response.getCanceled()) {
                    return 0;
                } else if (response.getWatchId() == PROGRESS_WATCH_ID) {
                    return revision;
                }
                for (ByteString event : response.getEventsList()) {
                    revision = Event.parseFrom(event).getKv().getModRevision();
                }
            }
        }
        return 0;
    }
}

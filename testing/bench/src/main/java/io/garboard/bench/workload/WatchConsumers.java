package io.garboard.bench.workload;

import io.garboard.bench.load.Latencies;
import io.garboard.bench.load.WrongAnswerException;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.rpc.WatchResponse;
import java.nio.ByteBuffer;
import org.HdrHistogram.Histogram;

/**
 * Consumes the responses of many watches at the pace of etcd's Go client. Every event's value is the {@link System#nanoTime} of
 * its put, and each watch's revisions must be consecutive.
 */
final class WatchConsumers {

    /** The Go client passes each response through three goroutines. On two cores it takes about 200,000 a second. */
    private static final long RESPONSE_NANOS = 5_000;

    private final long[] revisions;
    private final Histogram latencies = Latencies.histogram();
    private long events;

    WatchConsumers(int count) {
        revisions = new long[count];
    }

    static byte[] value(long putNanos) {
        return ByteBuffer.allocate(Long.BYTES).putLong(putNanos).array();
    }

    /** Watch IDs count from 1. Throws if an event was lost, repeated or out of order. */
    void consume(WatchResponse response) {
        long now = System.nanoTime();
        int watch = (int) response.getWatchId() - 1;
        for (Event event : response.getEventsList()) {
            long revision = event.getKv().getModRevision();
            if (revisions[watch] != 0 && revision != revisions[watch] + 1) {
                throw new WrongAnswerException(
                        "watch " + response.getWatchId() + " got revision " + revision + " after " + revisions[watch]);
            }
            revisions[watch] = revision;
            events++;
            Latencies.record(
                    latencies,
                    now - event.getKv().getValue().asReadOnlyByteBuffer().getLong());
        }
        // Busy, because the client competes with the server for the cores.
        while (System.nanoTime() - now < RESPONSE_NANOS) {
            Thread.onSpinWait();
        }
    }

    long events() {
        return events;
    }

    Histogram latencies() {
        return latencies;
    }
}

package io.garboard.core.node;

import io.garboard.core.disk.WalFsyncs;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Times WAL fsyncs, so that other threads can detect a hung one even if it blocks the Raft loop. Thread-safe. */
final class FsyncTimer {
    private static final Logger LOG = LoggerFactory.getLogger(FsyncTimer.class);
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long WARN_NANOS = TimeUnit.SECONDS.toNanos(1);

    private boolean running;
    private long beganNanos;
    private long slowTotalNanos;
    private long totalNanos;
    private long slowNanos;
    private long slowEndedNanos;

    synchronized void begin(long nowNanos) {
        running = true;
        beganNanos = nowNanos;
    }

    synchronized void end(long nowNanos) {
        long tookNanos = nowNanos - beganNanos;
        running = false;

        totalNanos += tookNanos;
        if (tookNanos >= SLOW_NANOS) {
            slowTotalNanos += tookNanos;
            slowNanos = tookNanos;
            slowEndedNanos = nowNanos;
        }
        if (tookNanos > WARN_NANOS) {
            // Use etcd's message and fields, because log alerts match them.
            LOG.atWarn()
                    .addKeyValue("took", TimeUnit.NANOSECONDS.toMillis(tookNanos) / 1e3 + "s")
                    .addKeyValue("expected-duration", "1s")
                    .log("slow fdatasync");
        }
    }

    synchronized WalFsyncs read(long nowNanos) {
        return new WalFsyncs(
                totalNanos,
                slowTotalNanos,
                running ? Math.max(0, nowNanos - beganNanos) : 0,
                slowNanos,
                nowNanos - slowEndedNanos);
    }
}

package io.garboard.core.watch;

import io.garboard.core.node.FaultHandler;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.StallDetector;
import io.garboard.core.task.Worker;
import io.garboard.spi.storage.StorageException;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/** Runs backend reads in the background, to keep them off the watch loop. Until {@link #start}, they run inline. */
final class WatchReads {
    private static final int THREADS = 16;
    private static final int THREADS_PER_LANE = 4;
    private static final long RETRY_NANOS = 10_000_000;
    private static final long CLOSE_MILLIS = 5_000;

    /** The maximum reads per thread-pool task. A task that drained a whole backlog would look like a stall. */
    private static final int READS_PER_TASK = 64;

    interface Read {
        void run() throws StorageException;
    }

    private final WatchConfig config;
    private final WatchCounters counters;
    private final FaultHandler faults;

    /** Detects reads that never complete. The pool's own stall detector would count each retry as progress. */
    private volatile StallDetector stalls = new StallDetector("watch-read");

    private volatile @Nullable Worker worker;

    WatchReads(WatchConfig config, WatchCounters counters, FaultHandler faults) {
        this.config = config;
        this.counters = counters;
        this.faults = faults;
    }

    void start(MemberThreads threads) {
        stalls = threads.stallDetector("watch-read");
        worker = threads.worker("watch-read", THREADS, Integer.MAX_VALUE);
    }

    /**
     * Returns whether another placeholder may wait for its read. Beyond the limit of the response queues none may,
     * since its memory could not be taken back.
     */
    boolean hasRoom() {
        return !counters.isBacklogFull(config);
    }

    void close() {
        stalls.close();
        Worker running = worker;
        if (running != null) {
            running.close(CLOSE_MILLIS);
        }
    }

    /** A queue of reads, such as one key range's. Uses only a few threads, so that it cannot starve other queues. */
    final class Lane {
        private final Queue<Read> waiting = new ArrayDeque<>(1);
        private int threads;

        /** Submits the read that completes a placeholder. Until then its memory counts, even if no queue holds it. */
        void submit(SharedResponse placeholder, Read read) throws StorageException {
            if (worker == null) {
                read.run();
                return;
            }
            counters.retain(placeholder, 0);
            submit(() -> {
                read.run();
                counters.release(placeholder, 0);
            });
        }

        /** Submits a read. Call on the watch loop. A background read is retried after a transient error. */
        void submit(Read read) throws StorageException {
            Worker pool = worker;
            if (pool == null) {
                read.run();
                return;
            }
            stalls.begin();
            synchronized (this) {
                if (threads == THREADS_PER_LANE) {
                    waiting.add(read);
                    return;
                }
                threads++;
            }
            pool.execute(() -> drain(pool, read));
        }

        private void drain(Worker pool, Read first) {
            int reads = 0;
            for (Read read = first; read != null && !pool.isClosed(); read = next()) {
                if (++reads > READS_PER_TASK) {
                    Read later = read;
                    pool.executeAfter(0, () -> drain(pool, later));
                    return;
                }
                try {
                    read.run();
                    stalls.complete();
                } catch (StorageException | RuntimeException e) {
                    Read failed = read;
                    if (e instanceof StorageException error && error.kind() == StorageException.Kind.TRANSIENT) {
                        pool.executeAfter(RETRY_NANOS, () -> drain(pool, failed));
                    } else if (!pool.isClosed()) {
                        faults.halt("the history of changes cannot be read for watchers", e);
                    }
                    return;
                }
            }
        }

        private synchronized @Nullable Read next() {
            Read read = waiting.poll();
            threads -= read == null ? 1 : 0;
            return read;
        }
    }
}

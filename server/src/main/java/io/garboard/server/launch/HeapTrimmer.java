package io.garboard.server.launch;

import com.sun.management.HotSpotDiagnosticMXBean;
import io.garboard.core.task.ProcessThreads;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;

/**
 * Returns heap to the system once a load has passed. The JVM shrinks its heap only after collecting all of it, which a quiet
 * server never needs to. G1's periodic collection would go on marking a large heap that has nothing to return.
 */
final class HeapTrimmer {

    private static final long PERIOD_SECONDS = 15;

    /** Up to this much in use, even a collection that stops the server is shorter than a heartbeat interval. */
    private static final long SMALL_HEAP_BYTES = 48L << 20;

    /** More than the launcher's largest young generation, so no load makes use of it. G1 still touches all of it in turn. */
    private static final long SLACK_BYTES =
            Math.min(192L << 20, Runtime.getRuntime().maxMemory() / 4);

    private long collections;

    /** The smallest that the heap has been since the last trim. */
    private long trimmedBytes;

    /** Runs until the process ends. */
    static void start() {
        HeapTrimmer trimmer = new HeapTrimmer();
        var unused = ProcessThreads.timer("heap-trimmer")
                .scheduleWithFixedDelay(trimmer::check, PERIOD_SECONDS, PERIOD_SECONDS, TimeUnit.SECONDS);
    }

    private void check() {
        Runtime runtime = Runtime.getRuntime();
        long count = ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
        boolean harmless = runtime.totalMemory() - runtime.freeMemory() <= SMALL_HEAP_BYTES || collectsConcurrently();
        boolean hasSlack = runtime.freeMemory() > SLACK_BYTES && collectsConcurrently();
        if (isDue(count, runtime.totalMemory(), harmless, hasSlack)) {
            System.gc();
        }
    }

    /** Called once a period. True once after the heap has grown by a quarter, as soon as collections are rare or it has slack. */
    boolean isDue(long collectionsSoFar, long heapBytes, boolean harmless, boolean hasSlack) {
        boolean quiet = collectionsSoFar - collections <= 2;
        collections = collectionsSoFar;
        trimmedBytes = Math.min(trimmedBytes, heapBytes);
        boolean due = (quiet || hasSlack) && harmless && heapBytes > trimmedBytes + trimmedBytes / 4;
        if (due) {
            trimmedBytes = heapBytes;
        }
        return due;
    }

    private static boolean collectsConcurrently() {
        HotSpotDiagnosticMXBean options = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        return options.getVMOption("UseG1GC").getValue().equals("true")
                && options.getVMOption("ExplicitGCInvokesConcurrent").getValue().equals("true");
    }
}

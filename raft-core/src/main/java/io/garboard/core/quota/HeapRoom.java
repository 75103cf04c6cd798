package io.garboard.core.quota;

/** Checks free heap as the JVM measures it, since estimates omit connections, caches and plug-ins. Thread-safe. */
public final class HeapRoom {

    /** The fraction of the heap that may be filled. The rest is headroom for concurrent requests. */
    private static final double USABLE = 0.88;

    private HeapRoom() {}

    /** Returns whether the bytes fit. Garbage counts as used, so false is final only right after {@link #collect}. */
    public static boolean has(long bytes) {
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory() + bytes <= USABLE * runtime.maxMemory();
    }

    /** Runs a full garbage collection, and blocks until it ends. */
    public static void collect() {
        System.gc();
    }
}

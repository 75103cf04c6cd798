package io.garboard.core.quota;

/** The heap as the JVM measures it. Estimates leave out connections, caches and plug-ins. Any thread. */
public final class HeapRoom {

    /** The rest is for what other clients take meanwhile. */
    private static final double USABLE = 0.88;

    private HeapRoom() {}

    /** Counts garbage as used, so a no is final only right after {@link #collect}. */
    public static boolean has(long bytes) {
        Runtime runtime = Runtime.getRuntime();
        return runtime.totalMemory() - runtime.freeMemory() + bytes <= USABLE * runtime.maxMemory();
    }

    /** Blocks for a full collection. */
    public static void collect() {
        System.gc();
    }
}

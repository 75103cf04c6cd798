package io.garboard.core.task;

/** Scales the limits of queues and caches down to a small heap. */
public final class HeapShare {

    private static final long FULL_HEAP_MIB = 1024;

    private HeapShare() {}

    /** The limit for this process, given the one that suits a heap of 1 GiB or more. */
    public static long of(long bytes) {
        return bytes
                / FULL_HEAP_MIB
                * Math.min(FULL_HEAP_MIB, Runtime.getRuntime().maxMemory() >> 20);
    }
}

package io.garboard.core.task;

/** Scales the limits of queues and caches down to a small heap. */
public final class HeapShare {

    private static final long FULL_HEAP_MIB = 1024;

    /** The heap usage of an idle member with TLS. */
    private static final long BASE_BYTES = 28L << 20;

    private HeapShare() {}

    /** Returns the part of a heap that is left for data and clients after an idle member's needs; at least half. */
    public static long usableBytes(long heapBytes) {
        return Math.max(heapBytes / 2, heapBytes - BASE_BYTES);
    }

    /** Returns the part of this JVM's maximum heap that is left for data and clients. */
    public static long usableBytes() {
        return usableBytes(Runtime.getRuntime().maxMemory());
    }

    /** Returns a heap size that leaves at least {@code usableBytes} for data and clients. */
    public static long heapBytes(long usableBytes) {
        return BASE_BYTES + usableBytes;
    }

    /** Scales a limit that suits a heap of 1 GiB or more down to this JVM's heap. */
    public static long of(long bytes) {
        return bytes / FULL_HEAP_MIB * Math.min(FULL_HEAP_MIB, usableBytes() >> 20);
    }
}

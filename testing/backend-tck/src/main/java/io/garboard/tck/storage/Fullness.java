package io.garboard.tck.storage;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tells the kit how to reach a backend's own size limit: a configuration under which commits fail with {@code FULL}
 * within {@link #WITHIN_BYTES} of rows. A backend without such a limit uses {@link #never}.
 */
public final class Fullness {

    /** A rule fails if the backend accepts this many bytes of rows without reporting {@code FULL}. */
    public static final long WITHIN_BYTES = 192L << 20;

    static final long DEFAULT_CAPACITY_BYTES = 1L << 30;

    private final long capacityBytes;
    private final Map<String, String> options;
    private final @Nullable String whyNever;

    private Fullness(long capacityBytes, Map<String, String> options, @Nullable String whyNever) {
        this.capacityBytes = capacityBytes;
        this.options = options;
        this.whyNever = whyNever;
    }

    /** Declares that the backend fills up when it is opened with this {@code capacityBytes}. */
    public static Fullness byCapacity(long capacityBytes) {
        return new Fullness(capacityBytes, Map.of(), null);
    }

    /** Declares that the backend fills up with these options, added to {@link StateMachineStorageTck#options}. */
    public static Fullness byOptions(Map<String, String> options) {
        return new Fullness(DEFAULT_CAPACITY_BYTES, Map.copyOf(options), null);
    }

    /** Declares that only the disk limits the backend. The kit then sets a capacity of 8 MiB, and writes 32 MiB. */
    public static Fullness never(String why) {
        return new Fullness(8L << 20, Map.of(), why);
    }

    long capacityBytes() {
        return capacityBytes;
    }

    Map<String, String> options() {
        return options;
    }

    @Nullable
    String whyNever() {
        return whyNever;
    }
}

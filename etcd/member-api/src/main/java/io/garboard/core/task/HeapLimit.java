package io.garboard.core.task;

/**
 * The limits that follow the heap's size. Each is an upper bound, and few are reached together, so they add up to more
 * than the heap: {@link HeapBudget} bounds the sum of those that clients can fill.
 */
public enum HeapLimit {
    // Mebibytes at a usable heap of 1 GiB or more. They shrink with a smaller one.
    PROPOSAL_QUEUE(128),
    WAL_QUEUE(64),
    WAL_CACHE(32),
    WAL_REPLAY(128),
    /** A count, not bytes: the entries kept for lagging members, and those of one segment. */
    WAL_ENTRIES(1),
    BACKEND_BUFFER(32),
    INDEX_CHANGES(32),
    WATCH_RESPONSE_QUEUES(128),
    WATCH_PUBLISHED_EVENTS(32),
    VERIFIED_TOKENS(16),
    /** One page of a scan for values to encrypt. */
    SCAN_PAGE(64),
    CONSOLE_HISTORY(64),
    IMPORTED_WAL_TAIL(128),
    UPSTREAM_GATHERED_READS(32),

    // Fractions of the usable heap.
    CONNECTIONS(3, 5),
    STREAMS(1, 4),
    WATCHERS(1, 8),
    WATCH_REVISION(1, 8),
    /** The size from which the garbage collector may drop a watch response that waits to be decrypted. */
    LARGE_WATCH_RESPONSE(1, 4),
    DELETE_EVENTS(1, 16),
    /** The entries that wait to be sent to one member. */
    PEER_QUEUE(1, 8),
    /** The chunks that wait for the reader of one snapshot, such as a backup. */
    SNAPSHOT_QUEUE(1, 64),
    /** The default size of the cache of decrypted values, which lies outside the heap. */
    DECRYPTED_VALUES(1, 8),
    UPSTREAM_WATCHES(1, 2),
    UPSTREAM_WATCH_WINDOW(1, 2048),
    /** The first megabyte of each list that a proxy reads at once. */
    UPSTREAM_LISTS(1, 12);

    private final int numerator;

    /** 0 if the numerator is in mebibytes. */
    private final int denominator;

    HeapLimit(int mebibytes) {
        this(mebibytes, 0);
    }

    HeapLimit(int numerator, int denominator) {
        this.numerator = numerator;
        this.denominator = denominator;
    }

    /** Returns the limit for this JVM's heap. */
    public long value() {
        return denominator == 0
                ? HeapShare.of((long) numerator << 20)
                : HeapShare.usableBytes() / denominator * numerator;
    }
}

package io.garboard.core.raft;

/**
 * Detects that the leader's disk is slower than the followers'. Tracks one entry at a time, and counts the ticks for
 * which the leader's fsync takes over twice as long as the followers needed to commit the entry. Equally slow disks
 * never differ by that much, since an entry waits for at most one fsync before its own.
 */
final class DiskLag {

    private final RaftLog log;

    private long index;
    private int age;

    /** The tracked entry's age in ticks when it was committed; 0 until then. */
    private int committedAtAge;

    /** The tracked entry's age in ticks when another voter had fsynced it; 0 until then. */
    private int replicatedAtAge;

    private boolean lagged;
    private int laggingTicks;

    DiskLag(RaftLog log) {
        this.log = log;
    }

    /**
     * Counts a tick, and returns the number of lagging ticks since an entry was last fsynced in time.
     *
     * @param replicatedIndex the last entry that another voter has fsynced
     */
    int tick(long replicatedIndex) {
        if (log.persistedIndex() >= index) {
            if (!lagged) {
                laggingTicks = 0;
            }
            index = log.lastIndex();
            age = 0;
            committedAtAge = 0;
            replicatedAtAge = 0;
            lagged = false;
            return laggingTicks;
        }
        age++;
        if (replicatedAtAge == 0 && replicatedIndex >= index) {
            replicatedAtAge = age;
        }
        if (committedAtAge == 0 && log.commitIndex() >= index) {
            committedAtAge = age;
        }
        if (committedAtAge > 0 && age >= 2 * committedAtAge) {
            lagged = true;
            laggingTicks++;
        }
        return laggingTicks;
    }

    /** Returns how many ticks the leader's fsync is overdue, allowing it twice the fastest other voter's time. */
    int ticksBehindFastest() {
        return replicatedAtAge == 0 ? 0 : Math.max(0, age - 2 * replicatedAtAge);
    }
}

package io.garboard.core.quota;

import io.garboard.core.task.HeapBudget;

/**
 * The thresholds of one budget, in bytes.
 *
 * @param limit from here on offenders are refused
 * @param createCeiling from here on everyone's new keys are refused
 * @param updateCeiling from here on everyone's updates are refused
 * @param cleanupCeiling from here on the updates that precede a deletion are treated as any other
 * @param reclaimableMax how much garbage that awaits compaction may be left out of the two ceilings before
 */
public record Limits(long limit, long createCeiling, long updateCeiling, long cleanupCeiling, long reclaimableMax) {

    private static final long UNLIMITED = Long.MAX_VALUE / 8;

    /** Deleting a full store of Pods first writes each once more, so cleanup gets a second quota. A negative quota is none. */
    public static Limits ofQuota(long quotaBytes, int reservePercent) {
        long limit = quotaBytes < 0 ? UNLIMITED : Math.min(quotaBytes, UNLIMITED);
        long reserve = limit / 100 * reservePercent;
        return new Limits(limit, limit + reserve / 8 * 7, limit + reserve, 2 * limit + reserve / 2, limit);
    }

    /** A prefix quota counts no history, and never refuses an update. */
    public static Limits ofPrefix(long quotaBytes, int reservePercent) {
        Limits quota = ofQuota(quotaBytes, reservePercent);
        return new Limits(quota.limit, quota.createCeiling, Long.MAX_VALUE, Long.MAX_VALUE, 0);
    }

    /** An offender is stopped while there is room for a second copy of the index: a snapshot's, or the tombstones of all keys. */
    public static Limits ofHeap(HeapBudget heap) {
        return new Limits(
                heap.usableBytes() / 3, heap.newKeysCeiling(), heap.updatesCeiling(), heap.cleanupCeiling(), 0);
    }

    /** How much one of several control planes' heartbeats may hold, and stay exempt: half of the reserve for new keys. */
    long heartbeatsMax() {
        return Math.max(stepBytes(), (createCeiling - limit) / 2);
    }

    /** From here on growth is measured. */
    long watchBytes() {
        return limit / 8 * 7;
    }

    /** By how much the use may change between two reviews. */
    long stepBytes() {
        return Math.max(1, limit / 32);
    }

    /** The least growth that is blamed: most of the way from {@link #watchBytes} to the limit, or half of the room left. */
    long offenceBytes(long usedBytes) {
        return Math.max(Math.max(1, limit / 64), Math.min(limit / 12, (createCeiling - usedBytes) / 2));
    }
}

package io.garboard.core.quota;

import io.garboard.core.task.HeapBudget;

/**
 * The thresholds of one quota or memory limit, in bytes.
 *
 * @param limit the usage at which the writes of offenders are refused
 * @param createCeiling the usage at which everyone's new keys are refused
 * @param updateCeiling the usage at which everyone's updates are refused
 * @param cleanupCeiling the usage at which updates of terminating objects lose their exemption
 * @param reclaimableMax the most bytes awaiting compaction that do not count towards the create and update ceilings
 */
public record Limits(long limit, long createCeiling, long updateCeiling, long cleanupCeiling, long reclaimableMax) {

    private static final long UNLIMITED = Long.MAX_VALUE / 8;

    /**
     * Returns the thresholds for a quota; a negative quota is unlimited. The cleanup ceiling allows for a second quota,
     * because deleting a store full of Pods first rewrites each Pod.
     */
    public static Limits ofQuota(long quotaBytes, int reservePercent) {
        long limit = quotaBytes < 0 ? UNLIMITED : Math.min(quotaBytes, UNLIMITED);
        long reserve = limit / 100 * reservePercent;
        return new Limits(limit, limit + reserve / 8 * 7, limit + reserve, 2 * limit + reserve / 2, limit);
    }

    /** Returns the thresholds for a prefix quota, which counts no history and never refuses an update. */
    public static Limits ofPrefix(long quotaBytes, int reservePercent) {
        Limits quota = ofQuota(quotaBytes, reservePercent);
        return new Limits(quota.limit, quota.createCeiling, Long.MAX_VALUE, Long.MAX_VALUE, 0);
    }

    /**
     * Returns the thresholds for the heap. Offenders are stopped while there is still room for a second copy of the key
     * index, which receiving a snapshot or deleting all keys requires.
     */
    public static Limits ofHeap(HeapBudget heap) {
        return new Limits(
                heap.usableBytes() / 3, heap.newKeysCeiling(), heap.updatesCeiling(), heap.cleanupCeiling(), 0);
    }

    /**
     * Returns the size up to which the vital keys of one of several control planes stay exempt from refusal: half of
     * the reserve for new keys.
     */
    long vitalBytesMax() {
        return Math.max(stepBytes(), (createCeiling - limit) / 2);
    }

    /** Returns the usage above which growth is measured. */
    long trackingStartBytes() {
        return limit / 8 * 7;
    }

    /** Returns by how much usage may change before growth is measured again. */
    long stepBytes() {
        return Math.max(1, limit / 32);
    }

    /**
     * Returns the minimum growth of an offender: two thirds of the distance from {@link #trackingStartBytes} to the limit, or
     * half of the remaining room if that is less, but at least 1/64 of the limit.
     */
    long offenceBytes(long usedBytes) {
        return Math.max(Math.max(1, limit / 64), Math.min(limit / 12, (createCeiling - usedBytes) / 2));
    }
}

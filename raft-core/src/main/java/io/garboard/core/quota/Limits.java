package io.garboard.core.quota;

import io.garboard.core.task.HeapBudget;

/**
 * The thresholds of one quota or memory limit, in bytes.
 *
 * @param limit the usage at which writes to the key groups blamed for the growth are refused
 * @param createCeiling the usage at which new keys are refused, except vital ones such as node Leases
 * @param updateCeiling the usage at which updates are refused, except vital ones and those of terminating objects
 * @param cleanupCeiling the usage at which updates of terminating objects lose their exemption
 * @param reclaimableMax up to this many bytes awaiting compaction do not count towards the create and update ceilings
 */
public record Limits(long limit, long createCeiling, long updateCeiling, long cleanupCeiling, long reclaimableMax) {

    private static final long UNLIMITED = Long.MAX_VALUE / 8;

    /**
     * Returns the thresholds for a quota; a negative quota is unlimited. The cleanup ceiling is at least twice the
     * quota, because deleting a store full of Pods first rewrites each Pod.
     */
    public static Limits ofQuota(long quotaBytes, int reservePercent) {
        long limit = quotaBytes < 0 ? UNLIMITED : Math.min(quotaBytes, UNLIMITED);
        long reserve = limit / 100 * reservePercent;
        return new Limits(limit, limit + reserve / 8 * 7, limit + reserve, 2 * limit + reserve / 2, limit);
    }

    /** Returns the thresholds for a prefix quota, which counts no history and has no ceiling for updates. */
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
     * Returns the size up to which one control plane's Leases and endpoints stay writable, if several control planes
     * share the store: half of the reserve for new keys, but at least {@link #stepBytes}.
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
     * Returns the minimum growth for which a group of keys is blamed: 1/12 of the limit, or half of the room left for
     * new keys if that is less, but at least 1/64 of the limit.
     */
    long offenceBytes(long usedBytes) {
        return Math.max(Math.max(1, limit / 64), Math.min(limit / 12, (createCeiling - usedBytes) / 2));
    }
}

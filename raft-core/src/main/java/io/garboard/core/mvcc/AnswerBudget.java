package io.garboard.core.mvcc;

import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.HeapBudget.Part;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * How much may be read for an answer that is put together on the heap. When that is used up nothing more is read for it,
 * and whoever puts it together drops it.
 *
 * <p>Made for one answer after the other, each of which is ended by {@link #end}. Confined to one thread.
 */
public final class AnswerBudget {

    /** A request on its way takes as much: so little is not worth counting. */
    private static final long UNCOUNTED_BYTES = 4096;

    /** What a row takes beside its own bytes: the array's header, what wraps it, its places in lists. */
    private static final int KEPT_ROW_BYTES = 64;

    /** Finding a row takes as long as copying so much. */
    private static final int READ_ROW_BYTES = 256;

    /** A response of its own, which may have found nothing. */
    private static final int RANGE_BYTES = 256;

    /** Where a key's row is; also what looking at a key takes, in the time of a copy. */
    private static final int KEY_BYTES = 16;

    private final @Nullable Pool pool;
    private final boolean othersWait;
    /** Of the pool. */
    private long takenBytes;

    private long leftBytes = UNCOUNTED_BYTES;
    private boolean exceeded;
    private long leftOut;

    private AnswerBudget(@Nullable Pool pool, boolean othersWait) {
        this.pool = pool;
        this.othersWait = othersWait;
    }

    /** For a thread that keeps nobody waiting: what counts is what stays in memory. */
    public static AnswerBudget ofReader(Pool pool) {
        return new AnswerBudget(pool, false);
    }

    /** For the apply loop: everything that is read counts as if it stayed, since all others wait meanwhile. */
    public static AnswerBudget ofApplyLoop(Pool pool) {
        return new AnswerBudget(pool, true);
    }

    /** For commands whose answer nobody waits for: nothing is read for them. */
    public static AnswerBudget ofNobody() {
        return new AnswerBudget(null, true);
    }

    // ---- while the answer is put together ----

    /** Whether to read something that only the answer needs. */
    boolean allowsRead() {
        if (pool == null) {
            leftOut++;
        }
        return pool != null && !exceeded;
    }

    /** Counts a range, whatever it finds. */
    void countRange() {
        take(RANGE_BYTES);
    }

    /** Counts a row that was read, and what of it stays. */
    void countRow(byte[] read, byte[] kept) {
        take(othersWait ? READ_ROW_BYTES + read.length : KEPT_ROW_BYTES + kept.length);
    }

    /** Counts a row that was read in vain. */
    void countUnwanted(byte[] read) {
        if (othersWait) {
            take(READ_ROW_BYTES + read.length);
        }
    }

    /** A row that was counted does not stay after all. */
    void dropRow(byte[] kept) {
        if (!othersWait) {
            leftBytes += KEPT_ROW_BYTES + kept.length;
        }
    }

    /** Counts a key that was looked at. */
    void countKey(boolean isKept) {
        if (othersWait || isKept) {
            take(KEY_BYTES);
        }
    }

    private void take(long bytes) {
        leftBytes -= bytes;
        if (leftBytes < 0 && !exceeded) {
            takeMore();
        }
    }

    private void takeMore() {
        // Some more than is needed, so that a long answer does not ask for every row.
        long moreBytes = takenBytes / 8 - leftBytes;
        if (pool != null && pool.take(takenBytes, moreBytes)) {
            takenBytes += moreBytes;
            leftBytes += moreBytes;
            return;
        }
        exceeded = true;
        if (pool != null && takenBytes <= Pool.SHORT_BYTES) {
            // That was of the share of short answers, which is for those that stay short.
            pool.giveBack(takenBytes);
            takenBytes = 0;
        }
    }

    /** Whether the answer lacks something because it would have been too long. */
    public boolean isExceeded() {
        return exceeded;
    }

    // ---- when it is complete ----

    /** What was read is dropped, and the same answer begun anew. */
    void restart() {
        Runnable giveBack = end();
        if (giveBack != null) {
            giveBack.run();
        }
    }

    /**
     * Ends the answer: the next one begins anew.
     *
     * @return gives back the memory that the answer takes, once it is gone; null if that is not worth counting. Any thread
     */
    public @Nullable Runnable end() {
        leftBytes = UNCOUNTED_BYTES;
        exceeded = false;
        Pool from = pool;
        long bytes = takenBytes;
        if (from == null || bytes == 0) {
            return null;
        }
        takenBytes = 0;
        return () -> from.giveBack(bytes);
    }

    /** How many reads there would have been for answers that nobody waits for. */
    public long leftOut() {
        return leftOut;
    }

    /**
     * The memory that all answers of a member share, from when they are begun until they are on their way. Any thread.
     *
     * <p>No answer may take more than it leaves, so that there is always room for another one; and a quarter is for short
     * ones alone. (Shared buffers of network switches are divided like this: Choudhury and Hahne, "Dynamic queue length
     * thresholds".)
     */
    public static final class Pool {

        private static final long SHORT_BYTES = 64 * 1024;

        private final long sizeBytes;
        private final long reservedBytes;
        private final AtomicLong freeBytes;
        private final HeapBudget heap;

        /** @param sizeBytes the longest answer takes three eighths of it */
        public Pool(long sizeBytes) {
            this(sizeBytes, HeapBudget.unlimited());
        }

        public Pool(long sizeBytes, HeapBudget heap) {
            this.heap = heap;
            this.sizeBytes = sizeBytes;
            this.reservedBytes = sizeBytes / 4;
            this.freeBytes = new AtomicLong(sizeBytes);
            heap.charge(Part.REQUESTS, this::takenBytes);
        }

        /** Takes more for an answer that has taken {@code takenBytes} already; returns whether there is room. */
        private boolean take(long takenBytes, long moreBytes) {
            long grownBytes = takenBytes + moreBytes;

            if (grownBytes > SHORT_BYTES
                    && takenBytes() + moreBytes > HeapBudget.REQUEST_BYTES_MIN
                    && moreBytes > heap.freeBytes()) {
                return false;
            }
            long toLeaveBytes = grownBytes <= SHORT_BYTES ? 0 : reservedBytes + grownBytes;
            long free = freeBytes.get();
            while (free - moreBytes >= toLeaveBytes) {
                if (freeBytes.compareAndSet(free, free - moreBytes)) {
                    return true;
                }
                free = freeBytes.get();
            }
            return false;
        }

        private void giveBack(long bytes) {
            freeBytes.addAndGet(bytes);
        }

        public long takenBytes() {
            return sizeBytes - freeBytes.get();
        }

        /** What no answer has taken. */
        public long freeBytes() {
            return freeBytes.get();
        }
    }
}

package io.garboard.core.quota;

import io.garboard.spi.storage.StorageSize;
import java.util.concurrent.TimeUnit;

/**
 * Decides when to defragment. Free pages are reclaimed once 60% of the file has been free for 30 seconds, or 10% for 11
 * minutes. A file of sparsely filled pages is rewritten, at most hourly. Confined to one thread.
 */
public final class DefragPolicy {

    public enum Action {
        NONE,
        /** Return free pages to the file system, if the backend's own thresholds are met. */
        RECLAIM,
        /** Rewrite the file, because the pages in use are mostly empty. */
        REWRITE
    }

    /**
     * How long 10% of the file must stay free before it is reclaimed. This exceeds two of kube-apiserver's compaction
     * intervals, since pages freed by a compaction are soon reused.
     */
    private static final long LASTING_NANOS = TimeUnit.MINUTES.toNanos(11);

    private static final long SETTLED_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long REWRITE_PAUSE_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final long SLACK_BYTES = 64L << 20;

    // When the file was last over 90% used, over 40% used, and densely packed, respectively.
    private long mostlyUsedNanos;
    private long halfUsedNanos;
    private long denseNanos;
    private long nextRewriteNanos;

    public DefragPolicy(long nowNanos) {
        mostlyUsedNanos = nowNanos;
        halfUsedNanos = nowNanos;
        denseNanos = nowNanos;
        nextRewriteNanos = nowNanos;
    }

    /** Records the backend's size, and returns the action that is due. Call at least every few seconds. */
    public Action observe(long nowNanos, StorageSize size, long rowBytes) {
        double free = 1 - (double) size.inUseBytes() / Math.max(1, size.allocatedBytes());
        mostlyUsedNanos = free < 0.1 ? nowNanos : mostlyUsedNanos;
        // Routine compaction frees at most half of the file, so a file that is 60% free is larger than needed.
        halfUsedNanos = free < 0.6 ? nowNanos : halfUsedNanos;
        // In densely packed pages, rows occupy at most twice their own size. The factor 2.5 leaves a margin.
        denseNanos = size.inUseBytes() < 2.5 * rowBytes + SLACK_BYTES ? nowNanos : denseNanos;
        if (nowNanos - denseNanos >= SETTLED_NANOS && nowNanos - nextRewriteNanos >= 0) {
            return Action.REWRITE;
        }
        return nowNanos - halfUsedNanos >= SETTLED_NANOS || nowNanos - mostlyUsedNanos >= LASTING_NANOS
                ? Action.RECLAIM
                : Action.NONE;
    }

    /** Records that the action has started. Restarts the waiting periods, whether or not the action succeeds. */
    public void started(long nowNanos, Action action) {
        mostlyUsedNanos = nowNanos;
        halfUsedNanos = nowNanos;
        if (action == Action.REWRITE) {
            nextRewriteNanos = nowNanos + REWRITE_PAUSE_NANOS;
        }
    }
}

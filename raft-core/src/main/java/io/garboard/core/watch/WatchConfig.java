package io.garboard.core.watch;

import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.HeapLimit;
import java.time.Duration;

/**
 * The limits of a {@link WatchHub}. Events take at most the memory of the queue from the apply loop, one batch of
 * history, all response queues, and a few {@link ExcessResponses}.
 *
 * @param responsesMax the capacity of one stream's response queue
 * @param responseBytesMax that queue's capacity in bytes; events shared by adjacent responses count once
 * @param allResponseBytesMax the total bytes in all response queues at which each counts as full, unless its transport waits
 * @param publishedEventsMax the capacity, in events, of the queue from the apply loop; overflow is read from history
 * @param publishedBytesMax that queue's capacity in bytes
 * @param historyRevisionsMax the revisions of history read at once for unsynced watchers; 1,000 in etcd
 * @param historyBytesMax the approximate bytes of history read at once
 * @param requestsMax the capacity of one stream's request queue; a stream that exceeds it is ended
 * @param requestBytesMax the request queue's capacity in bytes
 * @param revisionBytesMax the largest response with the events of one revision; a watcher that needs more is canceled
 * @param watcherBytesMax the heap for all watchers; further ones are refused
 * @param fragmentBytes the size at which a response is split for a watcher that allows it: etcd's max-request-bytes
 *     plus 512 KiB
 * @param progressInterval the interval of progress notifications; each stream adds up to 10% jitter
 */
public record WatchConfig(
        int responsesMax,
        long responseBytesMax,
        long allResponseBytesMax,
        int publishedEventsMax,
        long publishedBytesMax,
        int historyRevisionsMax,
        long historyBytesMax,
        int requestsMax,
        long requestBytesMax,
        long revisionBytesMax,
        long watcherBytesMax,
        long fragmentBytes,
        Duration progressInterval) {

    /** The limits with etcd's default fragment size and progress interval. */
    public static final WatchConfig DEFAULT = of((3L << 19) + (1L << 19), Duration.ofMinutes(10));

    /** Returns limits scaled to this JVM's heap, with etcd's values where etcd has the same limit. */
    public static WatchConfig of(long fragmentBytes, Duration progressInterval) {
        // Stalled streams keep their queues while keys and clients fill the heap. So the queues leave room for the
        // responses that even a full heap admits.
        long shareBytes = HeapLimit.WATCH_RESPONSE_QUEUES.value();
        long allBytes = Math.max(shareBytes / 2, shareBytes - HeapBudget.REQUEST_BYTES_MIN);
        // One stalled stream leaves room for the others, unless its last response takes the other half.
        long streamBytes = Math.min(4L << 20, allBytes / 2);
        return new WatchConfig(
                16_384,
                streamBytes,
                allBytes,
                20_000,
                HeapLimit.WATCH_PUBLISHED_EVENTS.value(),
                1_000,
                1L << 20,
                65_536,
                16L << 20,
                HeapLimit.WATCH_REVISION.value(),
                HeapLimit.WATCHERS.value(),
                fragmentBytes,
                progressInterval);
    }
}

package io.garboard.core.watch;

import io.garboard.core.task.HeapShare;
import java.time.Duration;

/**
 * The bounds of a {@link WatchHub}. Memory for watching is at most the queue from the apply loop, plus one batch
 * of history, plus all queues of responses (each may pass its bound by one response).
 *
 * @param responsesMax how many responses wait for one stream's transport before its queue is full
 * @param responseBytesMax how many bytes; events shared by neighbouring responses count once
 * @param allResponseBytesMax how many bytes wait in all such queues together before each counts as full unless it is empty
 * @param publishedEventsMax how many events wait between apply loop and watch loop before watchers fall back to history
 * @param publishedBytesMax how many bytes of rows
 * @param historyRevisionsMax how many revisions of history are read at once for watchers that catch up: etcd's 1,000
 * @param historyBytesMax about how many bytes of history are read at once
 * @param requestsMax how many requests of one stream may wait; one that sends more without reading is ended
 * @param requestBytesMax how many bytes of requests
 * @param revisionBytesMax the largest response with the events of one revision; a watcher that needs more is canceled
 * @param watcherBytesMax the heap for all watchers; further ones are refused
 * @param fragmentBytes from which size on a response is split for a watcher that allows it: etcd's max-request-bytes plus
 *     512 KiB
 * @param progressInterval how often idle watchers that asked for it are told the revision; each stream adds up to a tenth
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

    /** As {@link #of} with etcd's figures for what its flags set. */
    public static final WatchConfig DEFAULT = of((3L << 19) + (1L << 19), Duration.ofMinutes(10));

    /** The limits that suit this heap, and etcd's figures where etcd has one. */
    public static WatchConfig of(long fragmentBytes, Duration progressInterval) {
        return new WatchConfig(
                16_384,
                4L << 20,
                HeapShare.of(128L << 20),
                20_000,
                HeapShare.of(32L << 20),
                1_000,
                1L << 20,
                65_536,
                16L << 20,
                HeapShare.usableBytes() / 8,
                HeapShare.usableBytes() / 8,
                fragmentBytes,
                progressInterval);
    }
}

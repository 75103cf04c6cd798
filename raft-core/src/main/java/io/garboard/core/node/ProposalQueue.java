package io.garboard.core.node;

import io.garboard.core.error.EtcdError;
import java.util.ArrayDeque;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Proposals waiting for the Raft loop, bounded in number and bytes. Any thread may add; only that loop removes. */
final class ProposalQueue {
    private final BoundedQueue<Proposal> queue;
    private final AtomicLong bytes = new AtomicLong();
    /** The value of {@link #accepted} at each recent tick since the queue last progressed, oldest first. */
    private final ArrayDeque<Long> acceptedByTick = new ArrayDeque<>();

    private long taken;

    ProposalQueue(int capacity) {
        this.queue = new BoundedQueue<>(capacity);
    }

    /** Queues the proposal and returns null, or returns an error if the queue is full or closed. */
    @Nullable
    EtcdError offer(Proposal proposal, long bytesMax) {
        int size = proposal.encodedSize();
        EtcdError refusal = bytes.getAndAdd(size) > bytesMax ? EtcdError.TOO_MANY_REQUESTS : queue.offer(proposal);
        if (refusal != null) {
            bytes.addAndGet(-size);
        }
        return refusal;
    }

    @Nullable
    Proposal peek() {
        return queue.peek();
    }

    /** Removes and returns the oldest proposal, or null if there is none; see {@link BoundedQueue#take}. */
    @Nullable
    Proposal take() {
        Proposal next = queue.take();
        if (next != null) {
            taken++;
            bytes.addAndGet(-next.encodedSize());
        }
        return next;
    }

    void progressed() {
        acceptedByTick.clear();
    }

    /** Counts a tick without progress. Returns how many proposals have now waited for more than {@code ticksMax}. */
    long tickBlocked(int ticksMax) {
        acceptedByTick.addLast(accepted());
        return acceptedByTick.size() > ticksMax ? Math.max(0, acceptedByTick.removeFirst() - taken) : 0;
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    long accepted() {
        return queue.accepted();
    }

    void close() {
        queue.close();
    }
}

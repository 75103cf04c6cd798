package io.garboard.core.node;

import io.garboard.core.error.EtcdError;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Proposals that wait for the raft loop, bounded in number and bytes. Any thread offers, and the raft loop takes. */
final class ProposalQueue {
    private final BoundedQueue<Proposal> queue;
    private final AtomicLong bytes = new AtomicLong();

    ProposalQueue(int capacity) {
        this.queue = new BoundedQueue<>(capacity);
    }

    /** Returns null if the proposal is queued. */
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

    /** As {@link BoundedQueue#take}. */
    @Nullable
    Proposal take() {
        Proposal next = queue.take();
        if (next != null) {
            bytes.addAndGet(-next.encodedSize());
        }
        return next;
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

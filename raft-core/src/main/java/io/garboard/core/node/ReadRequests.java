package io.garboard.core.node;

import io.garboard.core.error.EtcdError;
import io.garboard.core.node.Node.ReadIndexCallback;
import io.garboard.core.raft.RaftCore;
import io.garboard.core.raft.Ready.ReadState;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Batches linearizable reads: all waiting reads share one read index round, and later ones queue for the next.
 * {@link #offer} is thread-safe; everything else is confined to the Raft loop.
 */
final class ReadRequests {

    /** A read index request without a response is retried after this many ticks. */
    private static final int RETRY_TICKS = 5;

    private final int timeoutTicks;
    private final RaftCore core;
    private final BoundedQueue<ReadIndexCallback> queue;
    private final ApplyLoop applyLoop;

    private List<ReadIndexCallback> round = List.of();
    /**
     * The current round's id. Retries share it, so that a response slower than the retry interval still counts. Starts
     * at random, so responses from before a restart do not match.
     */
    private long context;

    private boolean begun;
    private long askedInTerm;
    private int ticks;

    ReadRequests(NodeConfig config, RaftCore core, RandomGenerator random, ApplyLoop applyLoop) {
        this.context = random.nextLong() >>> 2;
        this.timeoutTicks = config.requestTicks();
        this.core = core;
        this.applyLoop = applyLoop;
        this.queue = new BoundedQueue<>(config.limits().queuedReads());
    }

    /** Queues a read and returns null, or returns an error if the queue is full or closed. */
    @Nullable
    EtcdError offer(ReadIndexCallback callback) {
        return queue.offer(callback);
    }

    boolean hasWork() {
        return round.isEmpty() && !queue.isEmpty() && applyLoop.hasRoomForReads();
    }

    /** Starts a read index round for all queued reads, or resends the current round's request to a new leader. */
    void begin() {
        if (!round.isEmpty() && core.leaderId() != 0 && (!begun || askedInTerm != core.term())) {
            requestReadIndex();
        }
        if (!hasWork()) {
            return;
        }
        round = new ArrayList<>();
        for (ReadIndexCallback next = queue.poll(); next != null; next = queue.poll()) {
            round.add(next);
        }
        context++;
        ticks = 0;
        requestReadIndex();
    }

    private void requestReadIndex() {
        begun = core.readIndex(context);
        askedInTerm = core.term();
    }

    /** Passes the current round's reads to the apply loop, which releases them once the read index is applied. */
    void completeRound(ReadState readState) {
        if (readState.context() == context && !round.isEmpty()) {
            applyLoop.enqueueReads(readState.index(), round);
            round = List.of();
        }
    }

    /** @param applyStalled if true, all reads fail, since their read index would never be applied */
    void tick(boolean applyStalled) {
        if (applyStalled) {
            failAll(EtcdError.TIMEOUT_APPLY_TOO_SLOW);
        }
        if (round.isEmpty()) {
            return;
        }
        ticks++;
        if (ticks > timeoutTicks) {
            failRound(EtcdError.TIMEOUT);
        } else if (!begun || ticks % RETRY_TICKS == 0) {
            requestReadIndex();
        }
    }

    /** Rejects further reads, and fails those that wait for a read index. */
    void close() {
        queue.close();
        failAll(EtcdError.STOPPED);
    }

    private void failAll(EtcdError error) {
        for (ReadIndexCallback next = queue.take(); next != null; next = queue.take()) {
            next.fail(error);
        }
        failRound(error);
    }

    private void failRound(EtcdError error) {
        round.forEach(callback -> callback.fail(error));
        round = List.of();
    }
}

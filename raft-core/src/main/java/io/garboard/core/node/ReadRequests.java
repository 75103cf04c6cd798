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
 * The reads that wait for a read index: all that wait share one round, and while it is under way the next gathers. {@link
 * #offer} is for any thread, the rest is confined to the raft loop.
 */
final class ReadRequests {

    /** A round that is lost on the way is begun again after this many ticks. */
    private static final int RETRY_TICKS = 5;

    private final int timeoutTicks;
    private final RaftCore core;
    private final BoundedQueue<ReadIndexCallback> queue;
    private final ApplyLoop applyLoop;

    private List<ReadIndexCallback> round = List.of();
    /** Begins at random, so that no answer to a question from before a restart is taken for one to a question of now. */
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

    /** Queues a read; returns the error if it cannot. */
    @Nullable
    EtcdError offer(ReadIndexCallback callback) {
        return queue.offer(callback);
    }

    boolean hasWork() {
        return round.isEmpty() && !queue.isEmpty() && applyLoop.hasRoomForReads();
    }

    /** Begins a round for all reads that wait, unless one is under way. */
    void begin() {
        if (!round.isEmpty() && core.leaderId() != 0 && (!begun || askedInTerm != core.term())) {
            ask();
        }
        if (!hasWork()) {
            return;
        }
        round = new ArrayList<>();
        for (ReadIndexCallback next = queue.poll(); next != null; next = queue.poll()) {
            round.add(next);
        }
        ticks = 0;
        ask();
    }

    private void ask() {
        begun = core.readIndex(++context);
        askedInTerm = core.term();
    }

    /** A round was answered: its reads go on once the apply loop has applied its index. */
    void answered(ReadState answer) {
        if (answer.context() == context && !round.isEmpty()) {
            applyLoop.enqueueReads(answer.index(), round);
            round = List.of();
        }
    }

    /** @param applyStalled no read would be answered after its round */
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
            ask();
        }
    }

    /** Takes no more, and ends all that wait for an index. */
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

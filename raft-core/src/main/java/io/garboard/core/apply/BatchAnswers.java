package io.garboard.core.apply;

import com.google.protobuf.MessageLite;
import io.garboard.core.mvcc.AnswerBudget;
import io.garboard.core.mvcc.Result;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The answers to the commands of a batch. What only an answer needs is read within a budget where a client waits for it,
 * and not at all elsewhere: on other members, and when the log is replayed.
 *
 * <p>Confined to the apply loop.
 */
final class BatchAnswers {

    private static final Logger LOG = LoggerFactory.getLogger(BatchAnswers.class);

    private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final AnswerBudget budget;
    private final AnswerBudget ofNobody = AnswerBudget.ofNobody();
    private final LongSupplier nanoClock;
    private final ArrayList<PendingCommand> executed = new ArrayList<>();
    private long unanswered;
    private long dropped;
    private long warnedNanos;

    /** @param memory for what is read, until it is encoded */
    BatchAnswers(AnswerBudget.Pool memory, LongSupplier nanoClock) {
        this.budget = AnswerBudget.ofApplyLoop(memory);
        this.nanoClock = nanoClock;
        this.warnedNanos = nanoClock.getAsLong() - WARNING_NANOS;
    }

    /** What the next command may read. */
    AnswerBudget budget(@Nullable PendingCommand pending) {
        if (pending == null) {
            unanswered++;
            return ofNobody;
        }
        return budget;
    }

    /** The command that waits was executed, within {@link #budget}. */
    void executed(PendingCommand pending, Result<? extends MessageLite> result) {
        dropped += budget.isExceeded() ? 1 : 0;
        pending.executed(result, budget.end());
    }

    /** The command is answered with its batch. */
    void add(PendingCommand pending) {
        executed.add(pending);
    }

    /** The batch is published: answers its commands. */
    void complete() {
        executed.forEach(PendingCommand::complete);
        executed.clear();
        if (dropped > 0 && nanoClock.getAsLong() - warnedNanos >= WARNING_NANOS) {
            LOG.warn("dropped oversized Txn or DeleteRange responses; their writes were applied: answers={}", dropped);
            warnedNanos = nanoClock.getAsLong();
            dropped = 0;
        }
    }

    /** What the log held at the start is applied. */
    void replayed(long lastIndex) {
        if (unanswered > 0) {
            LOG.info(
                    "WAL replayed: lastIndex={} commands={} readsLeftOut={}",
                    lastIndex,
                    unanswered,
                    ofNobody.leftOut());
        }
    }
}

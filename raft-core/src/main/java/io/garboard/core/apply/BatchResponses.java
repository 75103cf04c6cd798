package io.garboard.core.apply;

import com.google.protobuf.MessageLite;
import io.garboard.core.mvcc.ResponseBudget;
import io.garboard.core.mvcc.Result;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the responses to a batch of commands. Data that only a response needs is read within a memory budget if a
 * client waits on this member. It is not read at all on other members, or during WAL replay.
 *
 * <p>Confined to the apply loop.
 */
final class BatchResponses {

    private static final Logger LOG = LoggerFactory.getLogger(BatchResponses.class);

    private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ResponseBudget budget;
    private final ResponseBudget unusedResponseBudget = ResponseBudget.ofUnusedResponse();
    private final LongSupplier nanoClock;
    private final ArrayList<PendingCommand> executed = new ArrayList<>();
    private long commandsWithoutCaller;
    private long dropped;
    private long warnedNanos;

    /** @param memory the pool that a response's data is charged to until the response is encoded */
    BatchResponses(ResponseBudget.Pool memory, LongSupplier nanoClock) {
        this.budget = ResponseBudget.ofApplyLoop(memory);
        this.nanoClock = nanoClock;
        this.warnedNanos = nanoClock.getAsLong() - WARNING_NANOS;
    }

    /** Returns the budget for reading the next response's data. If no client waits, the budget allows no reads. */
    ResponseBudget budget(@Nullable PendingCommand pending) {
        if (pending == null) {
            commandsWithoutCaller++;
            return unusedResponseBudget;
        }
        return budget;
    }

    /** Stores the result of a command that a client waits for, and resets the {@link #budget} for the next one. */
    void executed(PendingCommand pending, Result<? extends MessageLite> result) {
        dropped += budget.isExceeded() ? 1 : 0;
        pending.executed(result, budget.end());
    }

    /** Queues the command, so that {@link #complete} sends its response with the rest of the batch. */
    void add(PendingCommand pending) {
        executed.add(pending);
    }

    /** Sends the responses of all queued commands. Call after the batch is visible to readers. */
    void complete() {
        executed.forEach(PendingCommand::complete);
        executed.clear();
        if (dropped > 0 && nanoClock.getAsLong() - warnedNanos >= WARNING_NANOS) {
            LOG.warn(
                    "dropped oversized Txn or DeleteRange responses; their writes were applied: responses={}", dropped);
            warnedNanos = nanoClock.getAsLong();
            dropped = 0;
        }
    }

    /** Logs a summary of the WAL replay. Call when the entries that the WAL held at startup are applied. */
    void replayed(long lastIndex) {
        if (commandsWithoutCaller > 0) {
            LOG.info(
                    "WAL replayed: lastIndex={} commands={} readsLeftOut={}",
                    lastIndex,
                    commandsWithoutCaller,
                    unusedResponseBudget.skippedReads());
        }
    }
}

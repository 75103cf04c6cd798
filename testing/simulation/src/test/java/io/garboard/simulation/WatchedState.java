package io.garboard.simulation;

import io.garboard.core.node.StateMachine;
import io.garboard.core.node.StateMachine.CommittedEntry;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.Membership;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** A member's state machine, looked at before and after every batch. */
final class WatchedState implements StateMachine {

    private final StateMachine state;
    private final Consumer<List<CommittedEntry>> applying;
    private final LongConsumer applied;
    private final LongConsumer installed;

    WatchedState(
            StateMachine state, Consumer<List<CommittedEntry>> applying, LongConsumer applied, LongConsumer installed) {
        this.state = state;
        this.applying = applying;
        this.applied = applied;
        this.installed = installed;
    }

    @Override
    public LogPosition applied() {
        return state.applied();
    }

    @Override
    public @Nullable LogPosition snapshotAheadOfLog() {
        return state.snapshotAheadOfLog();
    }

    @Override
    public boolean isReplaceable() {
        return state.isReplaceable();
    }

    @Override
    public boolean isRebuilding() {
        return state.isRebuilding();
    }

    @Override
    public void keepWalCopy() throws IOException {
        state.keepWalCopy();
    }

    @Override
    public Membership membership() {
        return state.membership();
    }

    @Override
    public int apply(List<CommittedEntry> batch) {
        applying.accept(batch);
        int count = state.apply(batch);
        if (count > 0) {
            applied.accept(batch.get(count - 1).index());
        }
        return count;
    }

    @Override
    public boolean isRefused() {
        return state.isRefused();
    }

    @Override
    public void walDurable(long index) {
        state.walDurable(index);
    }

    @Override
    public long durableIndex() {
        return state.durableIndex();
    }

    @Override
    public long maintain() {
        return state.maintain();
    }

    @Override
    public void install(long index, long term) {
        state.install(index, term);
        installed.accept(index);
        applied.accept(index);
    }
}

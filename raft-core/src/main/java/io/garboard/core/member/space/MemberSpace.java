package io.garboard.core.member.space;

import io.garboard.core.datadir.Markers;
import io.garboard.core.member.state.MemberConfig;
import io.garboard.core.member.state.MemberEnvironment;
import io.garboard.core.member.state.MemberState;
import io.garboard.core.member.state.Proposals;
import io.garboard.core.member.state.Scheduler;
import io.garboard.core.node.FaultHandler;
import io.garboard.core.node.RaftNode;
import io.garboard.core.quota.MemoryLimit;
import io.garboard.core.task.Worker;
import org.jspecify.annotations.Nullable;

public final class MemberSpace implements AutoCloseable {

    public static final long TICK_MILLIS = 200;

    private static final long CLOSE_MILLIS = 60_000;

    public final QuotaMonitor quota;
    public final MemoryLimit memory;
    public final Budgets budgets;
    public final WriteAdmission writes;
    public final Defragmenter defragmenter;
    public final DefragTurns turns;
    public final Purge purge;

    private final Worker reviews;
    private final @Nullable AutoDefrag autoDefrag;

    public MemberSpace(
            MemberConfig config,
            MemberEnvironment environment,
            MemberState state,
            RaftNode node,
            Proposals proposals,
            Scheduler scheduler,
            FaultHandler faults) {
        reviews = environment.threads().worker("space-review", 1, Integer.MAX_VALUE);
        quota = new QuotaMonitor(config, proposals, state, reviews);
        memory = new MemoryLimit(state.heap(), state.store());
        budgets = new Budgets(config.space(), quota, memory, state, reviews);
        writes = new WriteAdmission(config.space().kubernetes(), proposals, quota, memory, budgets, state, reviews);
        defragmenter = new Defragmenter(
                environment.threads(),
                state.storage(),
                () -> state.members().voters().size() > 1,
                faults);
        turns = new DefragTurns(
                environment.network(),
                state.members()::members,
                config.node().memberId(),
                defragmenter::isBusy,
                environment.nanoClock());
        purge = new Purge(state, node, defragmenter, turns, new Markers.Wal(environment.disk(), config.walDirectory()));
        autoDefrag =
                config.space().autoDefrag() ? new AutoDefrag(state.storage(), defragmenter, turns, scheduler) : null;
    }

    /** Runs each component's periodic work. Call on the scheduler. */
    public void tick() {
        quota.tick();
        budgets.tick();
        writes.retryParked();
        purge.tick();
        if (autoDefrag != null) {
            autoDefrag.tick();
        }
    }

    @Override
    public void close() {
        reviews.close(CLOSE_MILLIS);
        defragmenter.close();
    }
}

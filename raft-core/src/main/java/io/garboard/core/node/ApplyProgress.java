package io.garboard.core.node;

import io.garboard.core.raft.RaftCore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects an apply stall: committed entries are waiting, but none is applied. If the backend refuses writes, a stall is
 * declared after one election timeout, the time in which a dead leader would be replaced. If the backend is only slow,
 * it is declared after the request timeout. A stalled member avoids leadership and fails waiting requests, until it
 * applies the next entry.
 *
 * <p>Confined to the Raft loop.
 */
final class ApplyProgress {

    private static final Logger LOG = LoggerFactory.getLogger(ApplyProgress.class);

    private final NodeConfig config;
    private final NodeState state;
    private final RaftCore core;
    private long appliedIndex;
    private int ticksWithoutProgress;

    ApplyProgress(NodeConfig config, NodeState state, RaftCore core) {
        this.config = config;
        this.state = state;
        this.core = core;
    }

    /** @param busy whether a snapshot is being installed, which does not count as a stall */
    void tick(boolean busy) {
        long before = appliedIndex;
        appliedIndex = state.appliedIndex;
        boolean waits = !busy && appliedIndex == before && appliedIndex < core.commitIndex();
        ticksWithoutProgress = waits ? ticksWithoutProgress + 1 : 0;
        boolean stalled = ticksWithoutProgress >= (state.applyRefused ? config.electionTicks() : config.requestTicks());
        if (stalled != state.applyStalled) {
            state.applyStalled = stalled;
            core.avoidLeading(stalled);
            logStallChange(stalled);
        }
    }

    private void logStallChange(boolean stalled) {
        if (stalled) {
            LOG.error(
                    "apply is stalled: appliedIndex={} commitIndex={}: requests to this member fail, and"
                            + " it leads only if no other member can; check the backend's errors",
                    appliedIndex,
                    core.commitIndex());
        } else {
            LOG.info("apply resumed: appliedIndex={} commitIndex={}", appliedIndex, core.commitIndex());
        }
    }
}

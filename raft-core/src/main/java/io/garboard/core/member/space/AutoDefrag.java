package io.garboard.core.member.space;

import io.garboard.core.member.state.Scheduler;
import io.garboard.core.quota.DefragPolicy;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.UncheckedBackendFailure;
import io.garboard.spi.storage.StorageException;

/**
 * Defragments when the {@link DefragPolicy} calls for it and no other member is defragmenting. Confined to the
 * scheduler.
 */
final class AutoDefrag {

    private final BufferedStorage storage;
    private final Defragmenter defragmenter;
    private final DefragTurns turns;
    private final Scheduler scheduler;
    private final DefragPolicy policy;

    AutoDefrag(BufferedStorage storage, Defragmenter defragmenter, DefragTurns turns, Scheduler scheduler) {
        this.storage = storage;
        this.defragmenter = defragmenter;
        this.turns = turns;
        this.scheduler = scheduler;
        this.policy = new DefragPolicy(scheduler.nanoTime());
    }

    void tick() {
        DefragPolicy.Action action;
        try {
            action = policy.observe(scheduler.nanoTime(), storage.size(), storage.usedBytes());
        } catch (StorageException e) {
            UncheckedBackendFailure.rethrow(e);
            // The next commit reports the backend's failure.
            return;
        }
        if (action != DefragPolicy.Action.NONE) {
            turns.tryStart(() -> start(action));
        }
    }

    private void start(DefragPolicy.Action action) {
        scheduler.after(0, () -> policy.started(scheduler.nanoTime(), action));
        if (action == DefragPolicy.Action.REWRITE) {
            defragmenter.rewrite(ResponseCallback.ignore());
        } else {
            defragmenter.reclaim(ResponseCallback.ignore());
        }
    }
}

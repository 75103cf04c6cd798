package io.garboard.lifecycle.startup;

import io.garboard.core.datadir.KeptCopy;
import io.garboard.core.datadir.Swap;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import io.garboard.lifecycle.selfmanaged.Decision;
import io.garboard.lifecycle.selfmanaged.Waiting;
import org.jspecify.annotations.Nullable;

/** The next thing that a start does. */
public sealed interface Step {

    /** Completes or undoes what a crash has interrupted. */
    record Finish(Swap.Interrupted operation) implements Step {}

    /** Imports etcd's data. In a cluster, {@link ImportPolicy} decides whose. */
    record Import() implements Step {}

    record Convert(String from, String to) implements Step {}

    /** Sets the corrupt engine aside, to rebuild it from the WAL and the other members. */
    record Quarantine() implements Step {}

    /** Goes back to the quarantined engine, since no other member is left to rebuild it from. */
    record PutBack(KeptCopy copy) implements Step {}

    /** Finds the corrupt rows, and drops them if {@code drop}. */
    record Salvage(boolean drop) implements Step {}

    /** The member runs on the data that it has. */
    sealed interface Run extends Step {}

    /** Starts on its data. Without any, a member that is not self-managed founds or joins as its flags say. */
    record Start() implements Run {}

    /** Starts on its data as the only member of its cluster. */
    record ForceNewCluster() implements Run {}

    /** The decision depends on the other members. */
    record AskPeers() implements Step {}

    record Found() implements Step {}

    record Restore(ClusterGoal.@Nullable Restore setting) implements Step {}

    /** Stages the restore, or checks this member against what the founder has staged. */
    record PrepareRestore() implements Step {}

    /** {@code inviter} lists this id, so a quorum has added it. */
    record Join(ManagedStatus inviter, long memberId) implements Step {}

    /** Records that a setting needs nothing more from this member. */
    record NoteDecision(Decision decision) implements Step {}

    /** Records that a restore setting cannot be carried out, so that it does not act later. */
    record Reject(ClusterGoal.Restore setting, String reason) implements Step {}

    /** Records that the member's data has been superseded. */
    record Obsolete() implements Step {}

    /** Asks again later. A leader adds the member only while {@code joinable}. */
    record Wait(Waiting waiting, boolean joinable) implements Step {

        static Wait hold(Waiting waiting) {
            return new Wait(waiting, false);
        }

        static Wait toJoin(Waiting waiting) {
            return new Wait(waiting, true);
        }
    }

    /** Exits. {@code excluded} if the member must never take part again under its id. */
    record Refuse(String reason, boolean excluded) implements Step {}
}

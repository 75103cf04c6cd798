package io.garboard.lifecycle.startup;

import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.lifecycle.selfmanaged.Action;
import io.garboard.lifecycle.selfmanaged.Backups;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import io.garboard.lifecycle.selfmanaged.Waiting;
import io.garboard.lifecycle.selfmanaged.Waiting.Reason;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The part of {@link ClusterPolicy} for a member without usable data when another tool manages the membership. The
 * member cannot know all of its peers, so it never restores until a cluster file lists them.
 */
record ExternalPolicy(ManagedStatus own, String finding, boolean hasVoters, ClusterGoal goal, Peers outside) {

    /** Returns the next step, or null if the cluster file lists all members and the ordinary rules apply. */
    @Nullable
    Step decide() {
        List<ManagedStatus> listing = outside.survey().where(peer -> ownEntryIn(peer) != null);
        List<ManagedMember> ownEntries =
                listing.stream().map(this::ownEntryIn).distinct().toList();
        // Joins under the id that the external tool has added, since the tool waits for that id to start.
        if (ownEntries.size() == 1
                && ownEntries.get(0).getUnstarted()
                && !ClusterGoal.External.isReplacement(ownEntries.get(0).getId())) {
            return new Step.Join(listing.get(0), ownEntries.get(0).getId());
        } else if (goal.listsAll()) {
            return null;
        }
        List<ManagedStatus> leaders = outside.survey().where(ManagedStatus::getLeader);
        return leaders.isEmpty() ? withoutLeader() : join(leaders.get(0));
    }

    private @Nullable ManagedMember ownEntryIn(ManagedStatus peer) {
        return peer.getMembersList().stream()
                .filter(member ->
                        member.getPeerUrlsList().stream().sorted().toList().equals(Survey.ownUrls(own)))
                .findFirst()
                .orElse(null);
    }

    private Step join(ManagedStatus leader) {
        ManagedMember ownEntry = ownEntryIn(leader);
        if (ownEntry != null && ownEntry.getLearner() && !ClusterGoal.External.isReplacement(ownEntry.getId())) {
            return Step.Wait.hold(new Waiting(Reason.UNUSABLE_DATA, "this learner has lost its data")
                    .then(Action.REPLACE_MEMBER, Long.toHexString(ownEntry.getId())));
        } else if (ownEntry == null && !outside.wasMember()) {
            return Step.Wait.hold(new Waiting(Reason.UNWANTED, "the cluster has no member at this peer URL")
                    .then(Action.ADD_MEMBER, Action.memberAddArguments(own.getName(), Survey.ownUrls(own))));
        }
        return Step.Wait.toJoin(ClusterPolicy.notAdded(leader));
    }

    private Step withoutLeader() {
        Survey peers = outside.survey();
        List<ManagedStatus> survivors = peers.where(Survey::hasUsableData);
        if (!survivors.isEmpty()) {
            return Step.Wait.hold(Waiting.noQuorum(
                    Survey.names(survivors) + " have data, and none is a self-managed leader", own, goal, peers));
        } else if (own.getState() != ManagedStatus.State.EMPTY) {
            return outside.byBackups(backups -> Step.Wait.hold(unusable(backups)));
        } else if (outside.wasMember()
                || !goal.mayBootstrap()
                || goal.continueFrom() != null
                || !peers.responses().isEmpty()
                || !Objects.requireNonNull(goal.external()).peers().isEmpty()) {
            return Step.Wait.hold(new Waiting(
                            Reason.NO_ANSWER,
                            "this member belongs to a cluster, and no member with data responds" + errors())
                    .withUnreachableAdvice(peers, Action.LIST_ALL, Action.initialClusterOf(List.of(own))));
        } else if (!outside.quiet()) {
            return Step.Wait.hold(new Waiting(Reason.FORMING, "listening for running members"));
        }
        return outside.byBackups(backups -> switch (backups.lineages()) {
            case NONE -> new Step.BootstrapCluster();
            case UNKNOWN -> Step.Wait.hold(ClusterPolicy.unreadable(backups));
            case ONE, SEVERAL, IN_USE ->
                Step.Wait.hold(new Waiting(Reason.NO_ANSWER, "this member is empty, and no member has contacted it")
                        .withBackups(backups)
                        .then(Action.ASK_ANY_OTHERS)
                        .then(Action.LIST_ALL, Action.initialClusterOf(List.of(own)))
                        .then(Action.START_OVER));
        });
    }

    private Waiting unusable(Backups.Listing backups) {
        Survey peers = outside.survey();
        String cause = "this member cannot use its data (" + finding + ")";
        if (!hasVoters && peers.responses().isEmpty() && peers.errors().isEmpty()) {
            return new Waiting(Reason.UNUSABLE_DATA, cause).withRestoreAdvice(backups);
        }
        return new Waiting(Reason.UNUSABLE_DATA, cause + ", and reaches no member that has any" + errors())
                .withRestoreAdvice(backups, peers, own);
    }

    /** Returns the errors of the members that were asked, to append to a cause; empty if there are none. */
    private String errors() {
        List<String> errors = outside.survey().errors().entrySet().stream()
                .map(error -> String.join(",", error.getKey()) + ": " + error.getValue())
                .sorted()
                .toList();
        return errors.isEmpty() ? "" : " (" + String.join("; ", errors) + ")";
    }
}

package io.garboard.core.selfmanaged;

import static io.garboard.core.selfmanaged.Survey.names;
import static io.garboard.core.selfmanaged.Waiting.RESTORE_SETTING;

import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.ManagedStatus.State;
import io.garboard.core.selfmanaged.Waiting.Reason;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides how a member starts. A pure function of its components.
 *
 * @param candidateId under which this process would join
 * @param finding why its data is unusable, if it is
 * @param quiet whether no running member has called for a while: one that {@code goal} does not name could
 * @param backups asked only if the decision depends on it
 */
record StartPolicy(
        ManagedStatus own,
        long candidateId,
        String finding,
        ClusterGoal goal,
        Survey peers,
        boolean quiet,
        Supplier<Backups.Listing> backups) {

    sealed interface Action {}

    /** Starts on its data. */
    record Start(boolean forceNewCluster) implements Action {}

    record Found() implements Action {}

    record Restore(ClusterGoal.@Nullable Restore setting) implements Action {}

    /** {@code inviter} lists the candidate id, so a quorum has added it. */
    record Join(ManagedStatus inviter) implements Action {}

    /** Notes that a setting needs nothing more from this member. */
    record NoteDecision(String decision) implements Action {}

    /** Notes that the member's data has been superseded. */
    record Obsolete() implements Action {}

    /** Asks again later. A leader adds the member only while {@code joinable}. */
    record Wait(Waiting waiting, boolean joinable) implements Action {}

    Action decide() {
        ClusterGoal.Restore restore = goal.restore();
        if (restore != null && !own.getDecisionsList().contains(restore.decision())) {
            return restore(restore);
        }
        if (own.getState() != State.STOPPED) {
            return withoutData();
        }
        ClusterGoal.ContinueFrom continueFrom = goal.continueFrom();
        if (continueFrom != null && !own.getDecisionsList().contains(continueFrom.decision())) {
            return continueFrom(continueFrom);
        }
        return new Start(false);
    }

    private Action withoutData() {
        if (Survey.ownUrls(own).isEmpty()) {
            return hold(unwanted());
        }
        List<ManagedStatus> leaders = peers.where(ManagedStatus::getLeader);
        if (leaders.stream().map(ManagedStatus::getClusterId).distinct().count() > 1) {
            return hold(Waiting.severalClusters(names(leaders).toString()));
        }
        List<ManagedStatus> inviters = peers.where(peer -> Survey.lists(peer, candidateId));
        if (!inviters.isEmpty()) {
            return new Join(inviters.get(0));
        }
        Waiting obstacle = leaders.isEmpty() ? obstacleToFounding() : joining(leaders.get(0));
        return obstacle == null ? foundOrRestore() : new Wait(obstacle, true);
    }

    private Waiting joining(ManagedStatus leader) {
        boolean named = peers.where(peer -> peer.getState() == State.RUNNING).stream()
                .flatMap(peer -> peer.getWantedList().stream())
                .anyMatch(member -> member.getPeerUrlsList().equals(Survey.ownUrls(own)));
        if (!named) {
            return new Waiting(
                    Reason.CONFIGURATION,
                    "no running member has this one in its --initial-cluster: give one of them the new list");
        }
        return new Waiting(
                Reason.JOINING,
                "the leader " + leader.getName() + " has not added this member yet"
                        + (leader.getWaiting().isEmpty() ? "" : ": " + leader.getWaiting()));
    }

    private @Nullable Waiting obstacleToFounding() {
        List<ManagedStatus> survivors = peers.where(Survey::hasUsableData);
        if (!survivors.isEmpty()) {
            return Waiting.noQuorum(
                    "of the members that answer, " + names(survivors) + " have data, and none is a self-managed leader",
                    Survey.newest(survivors));
        }
        for (ManagedMember other : goal.except(own.getName())) {
            if (peers.of(other) == null) {
                return new Waiting(
                        Reason.NO_ANSWER,
                        peers.silence(other)
                                + ", and may have the cluster's data. Start it with --self-managed, or remove it"
                                + " from every member's --initial-cluster");
            }
        }
        List<ManagedStatus> damaged = peers.where(peer -> peer.getState() != State.EMPTY);
        if (own.getState() != State.EMPTY || !damaged.isEmpty()) {
            return new Waiting(
                    Reason.UNUSABLE_DATA,
                    (damaged.isEmpty()
                                    ? "this member's data is unusable (" + finding + ")"
                                    : "the data of " + names(damaged) + " is unusable")
                            + ", and no cluster can replace it. Repair it, or set " + RESTORE_SETTING
                            + " on every member to go back to the newest backup");
        }
        return obstacleToFounder();
    }

    /** Every other member has answered. */
    private @Nullable Waiting obstacleToFounder() {
        List<ManagedStatus> dissenters =
                peers.where(peer -> !peer.getWantedList().equals(goal.members()));
        if (!dissenters.isEmpty()) {
            return new Waiting(
                    Reason.CONFIGURATION,
                    names(dissenters) + " have another --initial-cluster: give every member the same");
        }
        ManagedStatus founder = peers.of(goal.founder());
        if (!goal.founder().getName().equals(own.getName())) {
            return new Waiting(
                    Reason.FORMING,
                    goal.founder().getName() + " is to found or restore the cluster"
                            + (founder == null || founder.getWaiting().isEmpty() ? "" : ": " + founder.getWaiting()));
        }
        return quiet
                ? null
                : new Waiting(
                        Reason.FORMING,
                        "listening for running members. If this lasts, one that --initial-cluster does not name is"
                                + " calling: add it, or stop it");
    }

    private Action foundOrRestore() {
        Backups.Listing listing = backups.get();
        return switch (listing.histories()) {
            case NONE ->
                goal.mayFound()
                        ? new Found()
                        : new Wait(
                                new Waiting(
                                        Reason.CONFIGURATION,
                                        "there is no data and no backup. To found an empty cluster, remove"
                                                + " --initial-cluster-state=existing"),
                                true);
            case ONE -> new Restore(null);
            case SEVERAL ->
                new Wait(
                        new Waiting(
                                Reason.SEVERAL_HISTORIES,
                                "the backup store has several histories: " + listing.detail()
                                        + ". Choose one with restore: {id: NAME, timeline: ID} on every member, or run"
                                        + " garboard backup supersede"),
                        true);
            case UNKNOWN -> new Wait(unreadable(listing), true);
        };
    }

    /** This member's data is from before the setting, or it has none. */
    private Action restore(ClusterGoal.Restore setting) {
        List<ManagedStatus> informed =
                peers.where(peer -> peer.getDecisionsList().contains(setting.decision()));
        if (informed.isEmpty()) {
            Backups.Listing listing = backups.get();
            if (listing.histories() == Backups.Histories.UNKNOWN) {
                return hold(unreadable(listing));
            }
            if (!listing.restoreIds().contains(setting.id())) {
                Waiting obstacle = obstacleToRestore(setting);
                return obstacle == null ? new Restore(setting) : hold(obstacle);
            }
        }
        if (own.getState() != State.STOPPED) {
            return withoutData();
        }
        if (informed.stream().anyMatch(peer -> peer.getClusterId() == own.getClusterId())) {
            return new NoteDecision(setting.decision());
        }
        return informed.stream().anyMatch(ManagedStatus::getLeader)
                ? new Obsolete()
                : hold(new Waiting(
                        Reason.RESTORE,
                        "restore " + setting.id() + " was carried out, but not on this member's data, and the restored"
                                + " cluster does not answer. To start on this data, remove the setting; to restore again,"
                                + " change its id"));
    }

    private @Nullable Waiting obstacleToRestore(ClusterGoal.Restore setting) {
        if (Survey.ownUrls(own).isEmpty()) {
            // Its data could form the old cluster again, so it has not left until that is marked obsolete.
            return own.getState() != State.STOPPED
                    ? unwanted()
                    : new Waiting(Reason.RESTORE, "this member leaves once restore " + setting.id() + " is done");
        }
        for (ManagedMember other : goal.except(own.getName())) {
            ManagedStatus peer = peers.of(other);
            if (peer == null
                    || peer.getState() == State.RUNNING
                    || !peer.getRestoreId().equals(setting.id())) {
                return new Waiting(
                        Reason.RESTORE,
                        "restore " + setting.id() + " begins when every member has stopped for it, but "
                                + (peer == null ? peers.silence(other) : other.getName() + " has not")
                                + ". Restart it with the setting, or remove the setting here");
            }
        }
        return obstacleToFounder();
    }

    /** This member's data is from before the setting. */
    private Action continueFrom(ClusterGoal.ContinueFrom setting) {
        List<ManagedStatus> cluster =
                peers.where(peer -> Survey.hasUsableData(peer) && peer.getClusterId() == own.getClusterId());
        for (ManagedStatus peer : cluster) {
            if (peer.getLeader()) {
                boolean removed =
                        peer.getDecisionsList().contains(setting.decision()) && !Survey.lists(peer, own.getMemberId());
                return removed ? new Obsolete() : new NoteDecision(setting.decision());
            }
        }
        if (setting.member().equals(own.getName())) {
            // The others found the setting unnecessary when they had a quorum.
            boolean spent =
                    cluster.stream().anyMatch(peer -> peer.getDecisionsList().contains(setting.decision()));
            if (spent) {
                return new NoteDecision(setting.decision());
            }
            // Members that run may be about to elect a leader, and would then serve beside this one.
            return quiet && cluster.stream().noneMatch(peer -> peer.getState() == State.RUNNING)
                    ? new Start(true)
                    : hold(
                            new Waiting(
                                    Reason.CONTINUE_FROM,
                                    "the cluster continues from this member once no other runs: restart them with the setting"));
        }
        return hold(new Waiting(
                Reason.CONTINUE_FROM,
                "the cluster is to continue from " + setting.member() + ", which does not lead yet. Restart it with the"
                        + " setting; if it has no usable data, name another member, under a new id"));
    }

    private Waiting unwanted() {
        return new Waiting(
                Reason.UNWANTED, "--initial-cluster does not name " + own.getName() + ": add it there, or stop it");
    }

    private static Waiting unreadable(Backups.Listing listing) {
        return new Waiting(
                Reason.BACKUP_STORE,
                "the backup store may hold this cluster's data, but cannot be read: " + listing.detail()
                        + ". Fix the store, or fix --backup-config and restart");
    }

    private static Wait hold(Waiting waiting) {
        return new Wait(waiting, false);
    }
}

package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.MembershipChange;
import io.garboard.core.command.MembershipChange.Kind;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.ManagedStatus.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides the leader's next membership change. A pure function of its components. It tries, in order, to update peer
 * URLs, promote or remove a learner, remove a member that is gone, add a learner, remove a voter that has lost its
 * data, and remove a voter that is leaving.
 *
 * <p>During a rolling restart it is unknown which {@code --initial-cluster} is the newer one. So a member is added if
 * any running voter lists it, and leaves only if it does not list itself, or is gone and no running voter lists it.
 *
 * @param external whether another tool adds and removes members; if so, members are only replaced after data loss
 * @param joinRequests the peer URLs of waiting members that have asked to be added
 * @param members the membership as applied before the peers were polled
 * @param connected the ids of the leader and of the members that it reaches
 * @param gone the ids of the members that have been unreachable for a grace period
 * @param backingOff peer URLs that were added too recently to be added again
 * @param caughtUpIndex the index that a learner must have applied to be promoted
 */
record MembershipPolicy(
        ManagedStatus own,
        boolean authenticated,
        boolean external,
        List<List<String>> joinRequests,
        List<ClusterMember> members,
        Set<Long> connected,
        Set<Long> gone,
        Set<List<String>> backingOff,
        long caughtUpIndex,
        Survey peers) {

    sealed interface Step {}

    record Change(MembershipChange change, String why) implements Step {}

    record MoveLeader(long memberId) implements Step {}

    /** No change is made. {@code obstacle} says what blocks the next change, and is empty if none is needed. */
    record Idle(String obstacle) implements Step {}

    Step decide() {
        // A later rule may act although an earlier one is blocked.
        List<Supplier<@Nullable Step>> rules = List.of(
                this::updateUrls,
                this::settleLearners,
                this::removeGone,
                this::add,
                this::removeEmptied,
                this::removeLeaving);
        Step blocked = null;
        for (Supplier<@Nullable Step> rule : rules) {
            Step step = rule.get();
            if (step != null && !(step instanceof Idle)) {
                return step;
            }
            blocked = blocked == null ? step : blocked;
        }
        return blocked == null ? new Idle("") : blocked;
    }

    List<List<String>> wanted() {
        if (!external) {
            return listedByVoters();
        }
        return Stream.of(
                        listedByVoters().stream(),
                        joinRequests.stream(),
                        members.stream().map(MembershipPolicy::urls))
                .flatMap(urls -> urls)
                .distinct()
                .toList();
    }

    /** Returns the peer URLs of the members that any running voter has in its configured member list. */
    private List<List<String>> listedByVoters() {
        return running()
                .filter(status -> voters().stream().anyMatch(voter -> voter.id() == status.getMemberId()))
                .flatMap(status -> status.getWantedList().stream())
                .<List<String>>map(ManagedMember::getPeerUrlsList)
                .distinct()
                .toList();
    }

    /**
     * Updates a member's changed peer URLs. Only a quorum can undo a wrong update, so in a cluster of several members
     * even the leader must first respond at its new URLs.
     */
    private @Nullable Step updateUrls() {
        Step blocked = null;
        for (ClusterMember member : members) {
            ManagedStatus status = statusOf(member);
            List<String> urls = status == null ? List.of() : Survey.ownUrls(status);
            if (status == null || urls.isEmpty() || memberAt(urls) != null) {
                continue;
            }
            ManagedStatus response = peers.responses().get(urls);
            boolean responds = response != null
                    && response.getClusterId() == own.getClusterId()
                    && response.getMemberId() == member.id();
            if (members.size() == 1 || (responds && (authenticated || member.id() == own.getMemberId()))) {
                return change(Kind.UPDATE, member.id(), urls, "its peer URLs have changed");
            } else if (!responds) {
                blocked = new Idle("the new peer URLs " + urls + " are not used: "
                        + peers.noResponseReason(ClusterGoal.member(status.getName(), urls)));
            }
        }
        return blocked;
    }

    private @Nullable Step settleLearners() {
        for (ClusterMember member : members) {
            ManagedStatus status = statusOf(member);
            if (member.learner() && status != null && Survey.ownUrls(status).isEmpty()) {
                return remove(member, "the learner is leaving");
            }
        }
        for (ClusterMember learner : learners()) {
            ManagedStatus status = statusOf(learner);
            ManagedStatus emptied = emptied(learner);
            if (emptied != null) {
                return remove(learner, "the learner has started over");
            } else if (gone.contains(learner.id()) && !candidates().isEmpty()) {
                return remove(learner, "the learner does not respond, and another member is waiting");
            } else if (status != null && isWorking(learner) && status.getAppliedIndex() >= caughtUpIndex) {
                return promote(learner);
            }
        }
        return learners().isEmpty()
                ? null
                : new Idle("the learner at " + learners().get(0).peerUrls() + " has to catch up first");
    }

    /** Beside a pair's lost member, a third voter would take the witness away, and its failure would stop the leader. */
    private Step promote(ClusterMember learner) {
        for (ClusterMember voter : voters()) {
            if (voters().size() == 2 && !connected.contains(voter.id()) && isAbandoned(voter)) {
                return new Idle("the learner at " + learner.peerUrls() + " is promoted once member "
                        + Long.toHexString(voter.id()) + " has been removed");
            }
        }
        return change(Kind.PROMOTE, learner.id(), List.of(), "the learner has caught up");
    }

    /** Whether the member does not respond, and no running voter lists it. */
    private boolean isAbandoned(ClusterMember member) {
        return statusOf(member) == null && !wanted().contains(urls(member));
    }

    private @Nullable Step removeGone() {
        boolean allKnown =
                voters().stream().noneMatch(member -> connected.contains(member.id()) && statusOf(member) == null);
        for (ClusterMember member : members) {
            if (allKnown
                    && gone.contains(member.id())
                    && !(member.learner() && member.isStarted())
                    && isAbandoned(member)) {
                return remove(member, "it is gone, and no member's --initial-cluster names it");
            }
        }
        return null;
    }

    private @Nullable Step add() {
        List<ManagedStatus> rivals =
                peers.where(peer -> Survey.hasUsableData(peer) && peer.getClusterId() != own.getClusterId());
        if (rivals.stream().anyMatch(rival -> own.getForming() || rival.getLeader())) {
            return new Idle(
                    Survey.names(rivals)
                            + " have another cluster's data, so no member is added. After a restore, this passes once they have restarted");
        }
        Step blocked = null;
        for (ManagedStatus candidate : candidates()) {
            List<String> urls = Survey.ownUrls(candidate);
            if (memberAt(urls) == null && backingOff.contains(urls)) {
                blocked = backOff(candidate);
            } else if (memberAt(urls) == null && learners().isEmpty()) {
                return change(
                        Kind.ADD_LEARNER,
                        candidate.getCandidateId(),
                        urls,
                        candidate.getName() + " is waiting to join");
            }
        }
        return blocked;
    }

    /** Removes a voter that has lost its data. It cannot vote anyway, so its removal cannot cost the quorum. */
    private @Nullable Step removeEmptied() {
        Step blocked = null;
        for (ClusterMember voter : voters()) {
            ManagedStatus emptied = emptied(voter);
            ManagedStatus replacement = replacement(voter);
            if (emptied == null && replacement != null) {
                blocked = new Idle(
                        "its predecessor, member " + Long.toHexString(voter.id()) + ", is still running and connected"
                                + ". Stop that process, since " + replacement.getName() + " has taken its address");
            }
            if (emptied == null || !learners().isEmpty()) {
                continue;
            }
            if (!authenticated) {
                blocked = new Idle(
                        "replacing " + emptied.getName() + " needs peer TLS with a trusted CA. Configure it, or run"
                                + " etcdctl member remove " + Long.toHexString(voter.id()));
            } else if (backingOff.contains(urls(voter))) {
                blocked = backOff(emptied);
            } else {
                return remove(voter, emptied.getName() + " has no usable data");
            }
        }
        return blocked;
    }

    private @Nullable Step removeLeaving() {
        Step step = null;
        for (ClusterMember voter : voters()) {
            ManagedStatus status = statusOf(voter);
            if (status == null || !Survey.ownUrls(status).isEmpty()) {
                continue;
            }
            List<ClusterMember> staying = new ArrayList<>();
            for (ManagedMember wanted : status.getWantedList()) {
                ClusterMember member = memberAt(wanted.getPeerUrlsList());
                if (member != null && !member.learner() && isWorking(member)) {
                    staying.add(member);
                }
            }
            long working = voters().stream()
                    .filter(other -> !other.equals(voter) && isWorking(other))
                    .count();
            if (staying.size() < status.getWantedCount() || working <= (voters().size() - 1) / 2) {
                step = step == null
                        ? new Idle(status.getName() + " will leave once all remaining members are connected voters")
                        : step;
            } else if (voter.id() == own.getMemberId()) {
                step = new MoveLeader(staying.get(0).id());
            } else {
                return remove(voter, "its --initial-cluster does not name it");
            }
        }
        return step;
    }

    private Stream<ManagedStatus> running() {
        return Stream.concat(Stream.of(own), peers.responses().values().stream())
                .filter(status -> status.getState() == State.RUNNING
                        && status.getClusterId() == own.getClusterId()
                        && members.stream().anyMatch(member -> member.id() == status.getMemberId()));
    }

    private @Nullable ManagedStatus statusOf(ClusterMember member) {
        return running()
                .filter(status -> status.getMemberId() == member.id())
                .findFirst()
                .orElse(null);
    }

    /** Returns the status of a process at the member's peer URLs that waits to join under another id, or null. */
    private @Nullable ManagedStatus replacement(ClusterMember member) {
        ManagedStatus status = peers.responses().get(urls(member));
        boolean replaced = status != null
                && status.getCandidateId() != 0
                && status.getCandidateId() != member.id()
                && Survey.ownUrls(status).equals(urls(member));
        return replaced ? status : null;
    }

    /** Returns the status of a process that waits to join at a disconnected member's peer URLs, or else null. */
    private @Nullable ManagedStatus emptied(ClusterMember member) {
        return connected.contains(member.id()) ? null : replacement(member);
    }

    /** Returns the statuses of the processes that should be members, and are waiting to be added. */
    private List<ManagedStatus> candidates() {
        List<ManagedStatus> candidates = new ArrayList<>();
        for (List<String> urls : wanted()) {
            ManagedStatus status = peers.responses().get(urls);
            if (status != null
                    && status.getCandidateId() != 0
                    && Survey.ownUrls(status).equals(urls)
                    && members.stream().noneMatch(member -> member.id() == status.getCandidateId())) {
                candidates.add(status);
            }
        }
        return candidates;
    }

    private boolean isWorking(ClusterMember member) {
        return member.isStarted() && connected.contains(member.id());
    }

    private @Nullable ClusterMember memberAt(List<String> urls) {
        return members.stream()
                .filter(member -> urls(member).equals(urls))
                .findFirst()
                .orElse(null);
    }

    static List<String> urls(ClusterMember member) {
        return member.peerUrls().stream().sorted().toList();
    }

    private List<ClusterMember> voters() {
        return members.stream().filter(member -> !member.learner()).toList();
    }

    /** Returns the learners that may be promoted: those at wanted peer URLs, unless the external tool added them. */
    private List<ClusterMember> learners() {
        List<List<String>> wanted = wanted();
        return members.stream()
                .filter(member -> member.learner() && wanted.contains(urls(member)))
                .filter(member -> !external || ClusterGoal.External.isReplacement(member.id()))
                .toList();
    }

    private static Idle backOff(ManagedStatus member) {
        return new Idle(
                member.getName() + " keeps losing its data, so its next replacement is delayed: check its disk");
    }

    private Change remove(ClusterMember member, String why) {
        return change(Kind.REMOVE, member.id(), List.of(), why);
    }

    private Change change(Kind kind, long memberId, List<String> urls, String why) {
        return new Change(
                MembershipChange.newBuilder()
                        .setKind(kind)
                        .setMemberId(memberId)
                        .addAllPeerUrls(urls)
                        .setMaxLearners(kind == Kind.ADD_LEARNER ? members.size() - voters().size() + 1 : 0)
                        .build(),
                why);
    }
}

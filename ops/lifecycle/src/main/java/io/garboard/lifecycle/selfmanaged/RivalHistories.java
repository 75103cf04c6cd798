package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Markers;
import io.garboard.core.datadir.Name;
import io.garboard.core.member.MembershipControl;
import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.lifecycle.selfmanaged.Waiting.Reason;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices that a running member's data is not the only history of its cluster, after a restore or a forced continuation. Confined
 * to one thread, except where noted.
 */
final class RivalHistories {

    private static final Logger LOG = LoggerFactory.getLogger(RivalHistories.class);
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long UNANSWERED_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final MembershipControl member;
    private final DataDir dir;
    private final Backups backups;
    private final LongSupplier nanoClock;

    /** Why this data must not be served; null if nothing says so. */
    private volatile @Nullable Waiting superseded;

    private volatile boolean asked;

    private volatile boolean confirmed;
    private long checkedNanos;

    /** Leads the members that this cluster was forced to continue without. */
    private @Nullable ManagedStatus rival;

    /** @param isNew whether the member has not served on its data yet, so that nothing can have replaced it */
    RivalHistories(MembershipControl member, DataDir dir, Backups backups, LongSupplier nanoClock, boolean isNew) {
        this.dir = dir;
        this.confirmed = isNew;
        this.member = member;
        this.backups = backups;
        this.nanoClock = nanoClock;
        this.asked = isNew;
    }

    /** Whether the store was asked, and did not show that a restore has replaced this data. Any thread. */
    boolean isCurrent() {
        return asked && superseded == null;
    }

    /** Whether the store has shown that no restore has replaced this data. Any thread. */
    boolean isConfirmed() {
        return confirmed;
    }

    /**
     * Asks the store until it confirms the data. An unreachable store keeps no member from serving, but does not lift a verdict
     * either. Returns whether this was the first time.
     *
     * @param restart stops a member that has served in the meantime
     */
    boolean checkStore(Consumer<String> restart) throws IOException {
        boolean isFirst = !asked;
        Waiting before = superseded;
        if (confirmed
                || (asked
                        && nanoClock.getAsLong() - checkedNanos
                                < (before == null ? UNANSWERED_NANOS : RECHECK_NANOS))) {
            return false;
        }
        Waiting verdict;
        try {
            verdict = backups.superseded();
        } catch (IOException e) {
            if (isFirst) {
                LOG.warn("cannot check yet whether a restore has replaced this member's data: {}", e.getMessage());
                superseded = dir.has(Name.SUPERSEDED)
                        ? inDoubt(
                                "the last run found that a restore has replaced this data, and the backup store cannot be read: "
                                        + e.getMessage())
                        : e instanceof Backups.InDoubtException ? inDoubt(String.valueOf(e.getMessage())) : null;
                asked = true;
            }
            return isFirst;
        } finally {
            checkedNanos = nanoClock.getAsLong();
        }
        if (verdict == null || !verdict.equals(before)) {
            dir.markers().set(Markers.Flag.SUPERSEDED, verdict != null);
        }
        confirmed = verdict == null;
        superseded = verdict;
        asked = true;
        if (verdict != null && !isFirst && before == null) {
            restart.accept(verdict.text());
        }
        return isFirst;
    }

    private static Waiting inDoubt(String cause) {
        return new Waiting(Reason.SUPERSEDED, cause).then(Action.FIX_STORE);
    }

    /** The leader of the members that this cluster was forced to continue without; null unless they have a quorum after all. */
    @Nullable
    ManagedStatus findRival(Survey peers) {
        rival = peers.where(peer -> leadsUnderOwnId(peer) && member.isForcedOut(peer.getMemberId())).stream()
                .findFirst()
                .orElse(null);
        return rival;
    }

    /** Whether the peer leads a cluster that was forced to continue without this member. */
    boolean hasContinuedWithout(ManagedStatus peer, List<String> ownDecisions) {
        return leadsUnderOwnId(peer)
                && !Survey.lists(peer, member.status().memberId())
                && !member.isForcedOut(peer.getMemberId())
                && peer.getDecisionsList().stream()
                        .anyMatch(each -> new Decision(each).hasForcedCluster() && !ownDecisions.contains(each));
    }

    /** Whether the peer's cluster has taken the place of so many of this member's voters that the rest are no quorum. */
    boolean hasReplacedQuorum(ManagedStatus peer) {
        List<ClusterMember> voters =
                member.members().stream().filter(each -> !each.learner()).toList();
        long taken = voters.stream()
                .filter(voter -> peer.getMembersList().stream()
                        .anyMatch(other -> other.getPeerUrlsList().equals(voter.peerUrls())))
                .count();
        return 2 * taken >= voters.size();
    }

    private boolean leadsUnderOwnId(ManagedStatus peer) {
        return peer.getLeader() && peer.getClusterId() == member.clusterId();
    }

    /** Null if no other history is known. */
    @Nullable
    Waiting waiting() {
        Waiting verdict = superseded;
        if (verdict != null) {
            return verdict;
        }
        return rival == null
                ? null
                : Waiting.severalClusters("this member, which continue-from has split off, and " + rival.getName());
    }
}

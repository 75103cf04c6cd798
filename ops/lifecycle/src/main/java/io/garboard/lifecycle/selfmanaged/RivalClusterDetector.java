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
 * Detects that a restore has replaced a running member's data, or that {@code continue-from} has split its cluster in
 * two. Confined to one thread, except where noted.
 */
final class RivalClusterDetector {

    private static final Logger LOG = LoggerFactory.getLogger(RivalClusterDetector.class);
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final MembershipControl member;
    private final DataDir dir;
    private final Backups backups;
    private final LongSupplier nanoClock;

    /** Why the member's data must not be served; null unless a restore has, or may have, replaced it. */
    private volatile @Nullable Waiting superseded;

    private volatile boolean asked;

    private volatile boolean confirmed;
    private long checkedNanos;

    /** A member that a forced new cluster has removed, but that is still a leader; null if none is known. */
    private @Nullable ManagedStatus rival;

    /** @param isNew whether the member has not served its data yet, so that no restore can have replaced the data */
    RivalClusterDetector(
            MembershipControl member, DataDir dir, Backups backups, LongSupplier nanoClock, boolean isNew) {
        this.dir = dir;
        this.confirmed = isNew;
        this.member = member;
        this.backups = backups;
        this.nanoClock = nanoClock;
        this.asked = isNew;
    }

    /** Whether the data is new, or a check was attempted and found no sign that a restore replaced it. Thread-safe. */
    boolean isCurrent() {
        return asked && superseded == null;
    }

    /** Whether it is certain that no restore has replaced the member's data. Thread-safe. */
    boolean isConfirmed() {
        return confirmed;
    }

    /**
     * Asks the backup store whether a restore has replaced the data, unless that is ruled out or no check is due. An
     * unreadable store prevents serving only if such a restore is known or suspected. Returns true on the first check.
     *
     * @param restart called if the data turns out to be replaced after the member has begun to serve
     */
    boolean checkStore(Consumer<String> restart) throws IOException {
        boolean isFirst = !asked;
        Waiting before = superseded;
        if (confirmed
                || (asked && nanoClock.getAsLong() - checkedNanos < (before == null ? RETRY_NANOS : RECHECK_NANOS))) {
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

    /** Returns a peer that still leads although a forced new cluster has removed it, or null if none does. */
    @Nullable
    ManagedStatus findRival(Survey peers) {
        rival = peers.where(peer -> leadsWithSameClusterId(peer) && member.isForcedOut(peer.getMemberId())).stream()
                .findFirst()
                .orElse(null);
        return rival;
    }

    /** Whether the peer leads a cluster that {@code continue-from} created from this one, without this member. */
    boolean hasContinuedWithout(ManagedStatus peer, List<String> ownDecisions) {
        return leadsWithSameClusterId(peer)
                && !Survey.lists(peer, member.status().memberId())
                && !member.isForcedOut(peer.getMemberId())
                && peer.getDecisionsList().stream()
                        .anyMatch(each -> new Decision(each).hasForcedCluster() && !ownDecisions.contains(each));
    }

    /** Whether at least half of this cluster's voters, identified by peer URLs, are now in the peer's cluster. */
    boolean hasReplacedQuorum(ManagedStatus peer) {
        List<ClusterMember> voters =
                member.members().stream().filter(each -> !each.learner()).toList();
        long taken = voters.stream()
                .filter(voter -> peer.getMembersList().stream()
                        .anyMatch(other -> other.getPeerUrlsList().equals(voter.peerUrls())))
                .count();
        return 2 * taken >= voters.size();
    }

    private boolean leadsWithSameClusterId(ManagedStatus peer) {
        return peer.getLeader() && peer.getClusterId() == member.clusterId();
    }

    /** Returns the reason to wait if the data was replaced or a rival cluster is known, and otherwise null. */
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

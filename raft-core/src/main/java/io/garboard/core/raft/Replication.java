package io.garboard.core.raft;

import io.garboard.core.raft.MemberProgress.State;
import io.garboard.core.raft.Message.AppendRequest;
import io.garboard.core.raft.Message.CommitNotice;
import io.garboard.core.raft.Message.HeartbeatRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Replicates the leader's log to the other members (Raft paper, section 5.3). */
final class Replication {

    /** The time allowed for installing a snapshot, in election timeouts. A large snapshot takes minutes. */
    private static final int SNAPSHOT_TIMEOUT_ELECTIONS = 300;

    private final RaftCore core;
    /** Every other member, learners included, in the order of their ids. */
    private final Map<Long, Progress> others = new TreeMap<>();

    Replication(RaftCore core) {
        this.core = core;
        matchMembership();
    }

    /** Starts to replicate to members that are new, stops for those that are gone. */
    void matchMembership() {
        Membership membership = core.membership();
        others.keySet().removeIf(memberId -> !membership.contains(memberId));
        for (List<Long> members : List.of(membership.voters(), membership.learners())) {
            for (Long memberId : members) {
                if (memberId != core.id()) {
                    others.computeIfAbsent(memberId, _ -> {
                        Progress progress = new Progress(
                                core.log().lastIndex() + 1,
                                core.config().inflightAppendsMax(),
                                core.config().inflightBytesMax());
                        // A new member has a whole election timeout to be heard from.
                        progress.heardFrom();
                        return progress;
                    });
                }
            }
        }
    }

    @Nullable
    Progress progress(long memberId) {
        return others.get(memberId);
    }

    /** Returns the other members' replication progress, sorted by ID. */
    List<MemberProgress> progress() {
        List<MemberProgress> all = new ArrayList<>(others.size());
        others.forEach((memberId, progress) -> all.add(new MemberProgress(
                memberId,
                core.membership().isLearner(memberId),
                progress.match(),
                progress.isActive(),
                progress.silentTicks(),
                progress.state())));
        return all;
    }

    /** Reports that recent messages to the given member may be lost. */
    void unreachable(long memberId) {
        Progress progress = others.get(memberId);
        if (progress != null) {
            progress.unreachable();
        }
    }

    void snapshotSent(long memberId, boolean delivered) {
        Progress progress = others.get(memberId);
        if (progress != null) {
            progress.snapshotSent(delivered, core.log().firstIndex());
        }
    }

    /** Sends each member the entries that it lacks, up to its limit of messages in flight. */
    void sendToAll() {
        others.forEach(this::sendTo);
    }

    void sendTo(long memberId, Progress progress) {
        while (progress.maySend() && progress.next() <= core.log().lastIndex()) {
            if (!sendOne(memberId, progress)) {
                return;
            }
        }
    }

    /** Sends one append if possible, even an empty one, which carries the commit index or probes for a match. */
    boolean sendOne(long memberId, Progress progress) {
        RaftLog log = core.log();
        long previous = progress.next() - 1;
        if (!progress.maySend() || progress.fillsReady()) {
            return false;
        }
        if (previous < log.firstIndex() - 1) {
            needSnapshot(memberId, progress);
            return false;
        }
        List<Entry> entries = log.entriesFrom(progress.next(), core.config().appendBytesMax());
        long bytes = 0;
        for (Entry entry : entries) {
            bytes += entry.sizeBytes();
        }
        core.send(new AppendRequest(
                core.id(), memberId, core.term(), previous, log.term(previous), entries, log.commitIndex()));
        progress.sent(previous + entries.size(), bytes);
        return true;
    }

    /** Requests a snapshot for the member, unless it has been silent or is already processing one. */
    private void needSnapshot(long memberId, Progress progress) {
        if (progress.isActive() && progress.awaitSnapshot()) {
            core.needSnapshot(memberId);
        }
    }

    /** Sends an empty append at the start of the log, which the member accepts if it has installed its snapshot. */
    void probeSnapshotInstalled(long memberId) {
        RaftLog log = core.log();
        long start = log.firstIndex() - 1;
        core.send(new AppendRequest(
                core.id(), memberId, core.term(), start, log.term(start), List.of(), log.commitIndex()));
    }

    /** Sends the new commit index, with any unsent entries, to each member whose replication is not paused. */
    void announceCommit() {
        RaftLog log = core.log();
        long index = log.commitIndex();
        others.forEach((memberId, progress) -> {
            if (progress.next() <= log.lastIndex()) {
                sendTo(memberId, progress);
            } else if (progress.state() == State.REPLICATE) {
                // The follower has been sent all entries. Unlike an empty append, a commit notice needs no response.
                core.send(new CommitNotice(core.id(), memberId, core.term(), index, log.term(index)));
            } else {
                sendOne(memberId, progress);
            }
        });
    }

    void readyTaken() {
        others.values().forEach(Progress::readyTaken);
    }

    void tick() {
        others.values()
                .forEach(progress -> progress.tick(
                        SNAPSHOT_TIMEOUT_ELECTIONS * core.config().electionTicks(),
                        core.log().firstIndex()));
    }

    void heartbeat(long readRoundId) {
        long commitIndex = core.log().commitIndex();
        others.forEach((memberId, progress) -> core.send(new HeartbeatRequest(
                core.id(), memberId, core.term(), Math.min(progress.match(), commitIndex), readRoundId)));
    }

    /** Returns the other voter with the longest log, or 0 if none has all committed entries. */
    long mostAdvancedVoter() {
        return votersByMatch().stream()
                .filter(voter -> match(voter) >= core.log().commitIndex())
                .findFirst()
                .orElse(0L);
    }

    /** The other voters, those with the longest log first. */
    List<Long> votersByMatch() {
        return core.membership().voters().stream()
                .filter(others::containsKey)
                .sorted(Comparator.comparingLong((Long voter) -> -match(voter)))
                .toList();
    }

    /** The last entry that another voter has fsynced. */
    long highestVoterMatch() {
        long highest = 0;
        for (Long voter : core.membership().voters()) {
            highest = Math.max(highest, match(voter));
        }
        return highest;
    }

    private long match(long voter) {
        Progress progress = others.get(voter);
        return progress == null ? 0 : progress.match();
    }

    /** Returns the voter with the longest log among those silent for at least {@code ticks}; 0 if there is none. */
    long mostAdvancedSilentVoter(int ticks) {
        return votersByMatch().stream()
                .filter(voter -> isSilent(voter, ticks))
                .findFirst()
                .orElse(0L);
    }

    private boolean isSilent(long memberId, int ticks) {
        Progress progress = others.get(memberId);
        return progress != null && progress.silentTicks() >= ticks;
    }

    void forgetActivity() {
        others.values().forEach(Progress::forgetActivity);
    }

    /** Returns whether a majority, counting this member, has responded within the last {@code ticks}. */
    boolean hasHeardQuorum(int ticks) {
        return votersHeard(ticks) >= core.membership().quorum();
    }

    /** Returns whether a majority, not counting this member, has responded within the last {@code ticks}. */
    boolean hasHeardQuorumOfOthers(int ticks) {
        int self = core.membership().isVoter(core.id()) ? 1 : 0;
        return votersHeard(ticks) - self >= core.membership().quorum();
    }

    /**
     * Returns whether the other voters that have fsynced the whole log, or wait for a snapshot from this member, form a
     * quorum. Electing a successor requires that their disks work.
     */
    boolean hasQuorumOfWorkingDisks() {
        return core.membership().voters().stream()
                        .map(others::get)
                        .filter(other -> other != null
                                && (other.match() == core.log().lastIndex() || other.state() == State.SNAPSHOT))
                        .count()
                >= core.membership().quorum();
    }

    private int votersHeard(int ticks) {
        int active = 0;
        for (Long voter : core.membership().voters()) {
            if (!isSilent(voter, ticks)) {
                active++;
            }
        }
        return active;
    }
}

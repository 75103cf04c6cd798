package io.garboard.core.raft;

import io.garboard.core.raft.Message.AppendRequest;
import io.garboard.core.raft.Message.AppendResponse;
import io.garboard.core.raft.Message.CommitNotice;
import io.garboard.core.raft.Message.HeartbeatRequest;
import io.garboard.core.raft.Message.HeartbeatResponse;
import io.garboard.core.raft.Message.ReadIndexRequest;
import io.garboard.core.raft.Message.TimeoutNow;
import java.util.Arrays;
import java.util.List;

/**
 * Leads: takes proposals, replicates them, and commits what a majority has (the paper, sections 5.3 and 5.4). Steps down
 * when it has not heard from a majority for an election timeout (the thesis, section 6.2).
 */
final class LeaderRole extends Role {

    /** A leader that is removed leads on for so long, without a vote of its own (the thesis, section 4.2.2). */
    private static final int TICKS_AFTER_REMOVAL = 2;

    /** Followers that are silent for so long may have seen this member's port refuse them. */
    private static final int DOUBT_TICKS = 3;

    /** How often a leader with a hung fsync tries to hand over, however recently it gave up the leadership. */
    private static final int HUNG_RETRY_ELECTIONS = 3;

    private static final byte[] NO_COMMANDS = {};

    final Replication replication;
    private final ReadIndexRequests reads;
    private final LeadershipTransfer transfer;
    private final DiskLag diskLag;
    private List<Long> excludedSuccessors = List.of();
    private boolean quorumSilent;
    /** The entry that this term was opened with. */
    private long openingIndex;

    /** There are entries, or there is a commit index, to tell everyone: once for all that happens in one step. */
    private boolean entriesUnsent;

    private boolean commitUnsent;

    private int ticks;
    /** As of the last tick. */
    private long commitIndexAtTick;

    private int ticksSinceRemoved;

    LeaderRole(RaftCore core) {
        super(core);
        this.replication = new Replication(core);
        this.reads = new ReadIndexRequests(core, replication);
        this.transfer = new LeadershipTransfer(core, replication);
        this.diskLag = new DiskLag(core.log());
    }

    /** Opens the term with an entry of its own: only with it can older entries be committed (the paper, section 5.4.2). */
    void begin() {
        commitIndexAtTick = core.log().commitIndex();
        openingIndex = append(EntryType.NORMAL, NO_COMMANDS);
    }

    @Override
    RoleKind kind() {
        return RoleKind.LEADER;
    }

    @Override
    long leaderId() {
        return core.id();
    }

    @Override
    boolean hasFreshLeader() {
        return true;
    }

    @Override
    void tick() {
        int electionTicks = core.config().electionTicks();
        if (++ticks >= electionTicks) {
            ticks = 0;
            replication.forgetActivity();
        }
        replication.tick();
        quorumSilent = !replication.hasHeardQuorum(DOUBT_TICKS);
        if (!replication.hasHeardQuorum(electionTicks)) {
            // They may still hear this member, and would wait for another election timeout.
            resign(replication.mostAdvancedSilentVoter(electionTicks), LeadershipMove.QUORUM_LOST);
            return;
        }
        checkDisk(electionTicks);
        commitIndexAtTick = core.log().commitIndex();
        transfer.tick();
        if (core.avoidsLeading() && !transfer.isUnderWay()) {
            transfer.beginWithNext();
        }
        if (!core.membership().isVoter(core.id()) && ++ticksSinceRemoved >= TICKS_AFTER_REMOVAL) {
            // Those that stay have had time to hear that the change is certain.
            resign(replication.mostAdvancedVoter(), LeadershipMove.REMOVED);
            return;
        }
        replication.heartbeat(reads.latestRoundId());
    }

    /**
     * Hands over if the others commit much faster than this member fsyncs. They may be unable to commit at all, when one of them
     * waits for a snapshot from this very disk; so a hung fsync is reason enough, if they are a majority.
     */
    private void checkDisk(int electionTicks) {
        boolean slow = diskLag.tick(replication.highestVoterMatch()) >= electionTicks;
        int behindTicks = diskLag.ticksBehindFastest();
        boolean hung = behindTicks >= electionTicks && replication.hasHeardQuorumOfOthers(DOUBT_TICKS);
        if (!slow && !hung) {
            return;
        }
        List<Long> successors = replication.votersByMatch().stream()
                .filter(voter -> !excludedSuccessors.contains(voter) && mayYieldTo(voter))
                .toList();
        if (successors.isEmpty()) {
            return;
        }
        int retryTicks = HUNG_RETRY_ELECTIONS * electionTicks;
        if (hung && behindTicks % retryTicks == 0) {
            long next = successors.get(behindTicks / retryTicks % successors.size());
            var unused = transferLeadership(next, LeadershipMove.SLOW_DISK);
        } else {
            core.yieldLeadership(successors.get(0), LeadershipMove.SLOW_DISK);
        }
    }

    void excludeSuccessors(List<Long> memberIds) {
        excludedSuccessors = memberIds;
    }

    /** This role ends. */
    void deposed() {
        if (transfer.isUnderWay()) {
            core.moved(transfer.reason());
        }
    }

    /** @param successor asked to take over; 0 for nobody */
    void resign(long successor, LeadershipMove reason) {
        if (!transfer.isUnderWay()) {
            core.moved(reason);
        }
        if (successor != 0) {
            core.send(new TimeoutNow(core.id(), successor, core.term()));
        }
        core.termState().becomeFollower(core.term(), 0);
    }

    // ---- proposals and commit ----

    /** Appends an entry and returns its index; 0 if this member cannot take it now. */
    long propose(EntryType type, byte[] data) {
        return mayPropose(type) ? append(type, data) : 0;
    }

    /**
     * Whether {@link #propose} would take an entry of this type now.
     *
     * <p>While a change of membership is under way nothing is appended behind it: a leader that removes itself must not
     * end up with a longer log than those that stay, who would need its vote and not get it. And there is no change
     * before this term has committed something, so that no leader before it can still bring another change into the
     * world from the same membership (the erratum to the thesis, section 4.1).
     */
    boolean mayPropose(EntryType type) {
        return !transfer.isUnderWay()
                && core.membership().isVoter(core.id())
                && !core.log().hasUnappliedConfig()
                && (type != EntryType.CONFIG || (hasCommittedInTerm() && appliesInTime()));
    }

    /** Else everything behind a change would have to wait until all before it is applied. */
    private boolean appliesInTime() {
        return core.log().appliedIndex() >= commitIndexAtTick;
    }

    private long append(EntryType type, byte[] data) {
        long index = core.log().lastIndex() + 1;
        core.log().append(new Entry(index, core.term(), type, data));
        entriesUnsent = true;
        return index;
    }

    /** Whether {@link #flush} has something to send. */
    boolean hasUnsent() {
        return entriesUnsent || commitUnsent;
    }

    /** Sends what was put off to the end of a step. */
    void flush() {
        if (commitUnsent) {
            replication.announceCommit();
        } else if (entriesUnsent) {
            replication.sendToAll();
        }
        entriesUnsent = false;
        commitUnsent = false;
    }

    /** Commits what a majority has, if it is of this term; what is before it goes with it (the paper, section 5.4.2). */
    void commit() {
        RaftLog log = core.log();
        long index = quorumMatch();
        if (index <= log.commitIndex() || log.term(index) != core.term()) {
            return;
        }
        log.commitTo(index);
        commitUnsent = true;
        reads.termCommitted();
    }

    /** The highest entry that a majority of the voters has on disk. */
    private long quorumMatch() {
        List<Long> voters = core.membership().voters();
        long[] matches = new long[voters.size()];
        for (int i = 0; i < matches.length; i++) {
            Progress progress = replication.progress(voters.get(i));
            matches[i] = progress == null ? core.log().persistedIndex() : progress.match();
        }
        Arrays.sort(matches);
        return matches.length == 0
                ? 0
                : matches[matches.length - core.membership().quorum()];
    }

    /** The core goes by another membership now. */
    void membershipChanged() {
        replication.matchMembership();
        transfer.membershipChanged();
        commit();
        reads.answerConfirmed();
        replication.sendToAll();
    }

    // ---- replication ----

    @Override
    public void on(AppendResponse response) {
        Progress progress = replication.progress(response.from());
        if (progress == null) {
            return;
        }
        progress.heardFrom();
        if (response.accepted() && response.index() > core.log().lastIndex()) {
            // Its log is another one. It stops when it sees that; here it must not count.
            return;
        }
        if (response.accepted()) {
            accepted(response, progress);
        } else if (!progress.rejected(
                response.index(),
                agreementBelow(response),
                response.takesSnapshot(),
                core.log().firstIndex())) {
            return;
        }
        replication.sendTo(response.from(), progress);
        transfer.complete();
    }

    private void accepted(AppendResponse response, Progress progress) {
        boolean wasFull = !progress.maySend();
        long commitIndex = core.log().commitIndex();
        if (progress.accepted(response.index(), core.log().firstIndex())) {
            commit();
        }
        if (wasFull && core.log().commitIndex() == commitIndex) {
            // It may have missed the news of a commit while nothing could be sent to it.
            replication.sendOne(response.from(), progress);
        }
    }

    /** The hint, lowered past entries whose term is later than the follower's there: they cannot match either. */
    private long agreementBelow(AppendResponse response) {
        RaftLog log = core.log();
        long index = Math.min(response.hintIndex(), log.lastIndex());
        while (index >= log.firstIndex() && log.term(index) > response.hintTerm()) {
            index--;
        }
        return index;
    }

    @Override
    public void on(HeartbeatResponse response) {
        Progress progress = replication.progress(response.from());
        if (progress == null) {
            return;
        }
        progress.heardFrom();
        // Each round of reads brings a response, and a member with a slow disk would be sent its backlog every time.
        if (progress.takeTurn() || response.readContext() == 0) {
            resend(response.from(), progress);
        }
        if (response.readContext() != 0) {
            reads.confirmed(response.readContext(), response.from());
        }
    }

    private void resend(long memberId, Progress progress) {
        progress.resume();
        if (progress.isSnapshotDelivered()) {
            replication.askAfterSnapshot(memberId);
        } else if (progress.match() < core.log().lastIndex() || progress.isProbing()) {
            // Also one that seems to have everything: it may have been started anew with less.
            replication.sendOne(memberId, progress);
        }
    }

    @Override
    public void on(AppendRequest request) {
        rival(request);
    }

    @Override
    public void on(CommitNotice notice) {
        rival(notice);
    }

    @Override
    public void on(HeartbeatRequest request) {
        rival(request);
    }

    private void rival(Message message) {
        throw new InvariantViolation(
                "two leaders in term " + core.term() + ", the other is " + Long.toHexString(message.from()));
    }

    // ---- reads ----

    @Override
    boolean readIndex(long context) {
        reads.add(core.id(), context, hasCommittedInTerm());
        return true;
    }

    @Override
    public void on(ReadIndexRequest request) {
        reads.add(request.from(), request.context(), hasCommittedInTerm());
    }

    private boolean hasCommittedInTerm() {
        return core.log().commitIndex() >= openingIndex;
    }

    boolean isInDoubt() {
        return transfer.isUnderWay() || quorumSilent;
    }

    boolean mayYieldTo(long memberId) {
        Progress progress = replication.progress(memberId);
        return !transfer.isUnderWay()
                && progress != null
                && progress.silentTicks() < DOUBT_TICKS
                && progress.match() >= commitIndexAtTick;
    }

    /** Whether it was begun. */
    boolean transferLeadership(long toMemberId, LeadershipMove reason) {
        if (reason == LeadershipMove.SLOW_DISK && mayPropose(EntryType.NORMAL)) {
            // The others' disks may have stalled since the last entry.
            append(EntryType.NORMAL, NO_COMMANDS);
        }
        return transfer.begin(toMemberId, reason);
    }
}

package io.garboard.core.raft;

import static io.garboard.core.raft.InvariantViolation.check;

import io.garboard.core.raft.Message.AppendResponse;
import io.garboard.core.raft.Message.SnapshotReady;
import io.garboard.core.raft.Ready.ReadState;
import io.garboard.core.raft.Ready.SnapshotInstall;
import java.util.ArrayDeque;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One member's consensus: events in ({@link #step}, {@link #tick}, {@link #propose}, …), a {@link Ready} out. It does no
 * I/O and knows no time but ticks, so a run is determined by its events and its random source.
 *
 * <p>Confined to one thread. A cluster of one takes the same way as any other: it is a majority by itself, and counts
 * itself only when its own disk has the entry.
 *
 * <p>Source: the paper; the thesis for membership (chapter 4), reads (section 6.4), pre-vote (9.6), transfer (3.10).
 */
public final class RaftCore {

    private static final int REFUSALS_MAX = 16;

    private final RaftConfig config;
    private final RandomGenerator random;
    private final RaftLog log;
    private final TermState termState;
    private final Ready.Builder ready;
    private final SnapshotInstallation installation = new SnapshotInstallation(this);

    private Membership membership;
    private boolean takesSnapshot;
    private boolean avoidsLeading;
    private LogPosition missing;
    private boolean walStalled;

    private final YieldBackoff yields;

    private final ArrayDeque<LeadershipMove> moves = new ArrayDeque<>();
    private final ArrayDeque<VoteRefusal> refusals = new ArrayDeque<>();

    /** The latest distinct refusals. A candidate repeats its pre-vote at every election timeout. */
    private final ArrayDeque<VoteRefusal> recentRefusals = new ArrayDeque<>();

    /**
     * Takes up where a member left off; {@link #tick} sets it going.
     *
     * @param log what the disk holds, from at the latest {@code appliedIndex + 1} on
     * @param hardState what the disk holds
     * @param membership as of {@code appliedIndex}
     * @param appliedIndex the state machine's
     */
    public RaftCore(
            RaftConfig config,
            RandomGenerator random,
            LogReader log,
            HardState hardState,
            Membership membership,
            long appliedIndex) {
        this.config = config;
        this.random = random;
        this.yields = new YieldBackoff(config.electionTicks());
        this.log = new RaftLog(log, hardState.commitIndex(), appliedIndex);
        this.membership = membership;
        this.missing = hardState.missing();
        this.ready = new Ready.Builder(hardState);
        this.termState = new TermState(this, hardState);
    }

    // ---- events ----

    /** One heartbeat interval has passed. */
    public void tick() {
        yields.tick();
        if (!campaignIfAlone()) {
            termState.role().tick();
        }
    }

    /** A message came from another member. */
    public void step(Message message) {
        check(message.to() == id(), "a message for another member");
        if (message instanceof SnapshotReady snapshot) {
            installation.offer(snapshot);
        } else if (termState.admit(message)) {
            deliver(message);
        }
    }

    /**
     * Appends an entry, if this member leads, is not transferring the leadership and has no change of membership under
     * way; for such a change, an entry of this term must be committed, too.
     *
     * @param data kept, not copied
     * @return the index of the entry, in the current term; 0 if it was not taken
     */
    public long propose(EntryType type, byte[] data) {
        return termState.role() instanceof LeaderRole leader ? leader.propose(type, data) : 0;
    }

    /** Whether {@link #propose} would take an entry of this type now. */
    public boolean mayPropose(EntryType type) {
        return termState.role() instanceof LeaderRole leader && leader.mayPropose(type);
    }

    /**
     * Asks for a read index. The answer comes in {@link Ready#readStates} with the same context, or, if messages are lost
     * or the leader changes, never.
     *
     * @param context not 0
     * @return whether it was begun; not without a leader
     */
    public boolean readIndex(long context) {
        return termState.role().readIndex(context);
    }

    /**
     * Transfers the leadership to another voter, once that has the whole log; proposals are refused meanwhile. Given up
     * after an election timeout.
     *
     * @return whether it was begun: not unless this member leads and the other is a voter
     */
    public boolean transferLeadership(long toMemberId, LeadershipMove reason) {
        return termState.role() instanceof LeaderRole leader && leader.transferLeadership(toMemberId, reason);
    }

    /** The same, but only to a voter that keeps up, and not if this member has done so lately. */
    public void yieldLeadership(long toMemberId, LeadershipMove reason) {
        if (yields.allowsYield()
                && termState.role() instanceof LeaderRole leader
                && leader.mayYieldTo(toMemberId)
                && leader.transferLeadership(toMemberId, reason)) {
            yields.yielded();
        }
    }

    /** Steps down, and asks a voter to stand at once with the log that it has. Not if this member has yielded lately. */
    public void resignTo(long memberId) {
        if (yields.allowsYield() && termState.role() instanceof LeaderRole leader && membership.isVoter(memberId)) {
            yields.yielded();
            leader.resign(memberId, LeadershipMove.CANNOT_COMMIT);
        }
    }

    /** The voters that this leader must not hand over to because of its disk, until it is told otherwise. */
    public void excludeSuccessors(List<Long> memberIds) {
        if (termState.role() instanceof LeaderRole leader) {
            leader.excludeSuccessors(memberIds);
        }
    }

    /** Whether this member leads, but another may be elected without waiting for an election timeout. */
    public boolean isLeadershipInDoubt() {
        return termState.role() instanceof LeaderRole leader && leader.isInDoubt();
    }

    /** The next move of the leadership that this member has to report; null if there is none. */
    public @Nullable LeadershipMove takeMove() {
        return moves.poll();
    }

    void moved(LeadershipMove reason) {
        moves.add(reason);
    }

    /** The next refused vote that this member has to report; null if there is none. The oldest are dropped if nobody asks. */
    public @Nullable VoteRefusal takeRefusal() {
        return refusals.poll();
    }

    void refused(Message.VoteRequest request, VoteRefusal.Reason reason) {
        VoteRefusal refusal = new VoteRefusal(request.from(), request.term(), request.preVote(), reason);
        if (recentRefusals.contains(refusal)) {
            return;
        }
        if (recentRefusals.size() == REFUSALS_MAX) {
            refusals.remove(recentRefusals.remove());
        }
        recentRefusals.add(refusal);
        refusals.add(refusal);
    }

    /**
     * A member's connection closed and a new one was refused. If it led, the pre-vote begins at once. That succeeds only if a
     * majority has lost the leader too.
     */
    public void exited(long memberId) {
        if (role() != RoleKind.FOLLOWER || leaderId() != memberId) {
            return;
        }
        if (isElectable() && !avoidsLeading) {
            termState.becomeCandidate(true, LeadershipMove.LEADER_EXITED);
        } else {
            termState.becomeFollower(term(), 0);
        }
    }

    /** Whether an fsync is taking so long that this member could not record its own candidacy. */
    public void walStalled(boolean on) {
        walStalled = on;
    }

    /** A snapshot for a follower was delivered, or could not be: the answer to {@link Ready#needSnapshot}. */
    public void snapshotSent(long memberId, boolean delivered) {
        if (termState.role() instanceof LeaderRole leader) {
            leader.replication.snapshotSent(memberId, delivered);
        }
    }

    /**
     * The snapshot of {@link Ready#snapshot} is installed, and the log on disk holds nothing and begins after it.
     */
    public void installed() {
        SnapshotInstall snapshot = installation.end();
        log.restartAfter(snapshot.index());
        membership = snapshot.membership();
        termState.role().installed();
    }

    /** Whether a snapshot is coming in or being built: a leader that knows does not send another meanwhile. */
    public void takesSnapshot(boolean on) {
        takesSnapshot = on;
    }

    boolean takesSnapshot() {
        return takesSnapshot;
    }

    /**
     * Whether this member should rather not lead, because it could not do what a leader is for: if it leads, it transfers
     * the leadership to one after the other until somebody takes it, and it stands for election only when nobody else has
     * for long.
     */
    public void avoidLeading(boolean on) {
        avoidsLeading = on;
    }

    boolean avoidsLeading() {
        return avoidsLeading;
    }

    /** What was sent to this member last may be lost: the leader finds out anew what it has. */
    public void unreachable(long memberId) {
        if (termState.role() instanceof LeaderRole leader) {
            leader.replication.unreachable(memberId);
        }
    }

    /**
     * The disk has everything up to this entry, and what else was in its {@link Ready}.
     *
     * @param term the entry's
     */
    public void persisted(long index, long term) {
        log.persisted(index, term);
        if (termState.role() instanceof LeaderRole leader) {
            leader.commit();
        }
    }

    /** The disk has a hard state with this commit index. */
    public void persistedCommit(long index) {
        log.persistedCommit(index);
    }

    /** The last entry that is both committed and on this member's disk. */
    public long durableIndex() {
        return Math.min(log.commitIndex(), log.persistedIndex());
    }

    /** The state machine has applied everything up to {@code index}. */
    public void applied(long index) {
        log.applied(index);
        campaignIfAlone();
    }

    /** The state machine has applied a change of membership: goes by this one from now on. */
    public void changeMembership(Membership changed) {
        membership = changed;
        if (termState.role() instanceof LeaderRole leader) {
            leader.membershipChanged();
        }
        campaignIfAlone();
    }

    // ---- what to do ----

    /** Whether {@link #ready} has anything to say, apart from committed entries. */
    public boolean hasReady() {
        return !ready.isEmpty()
                || (termState.role() instanceof LeaderRole leader && leader.hasUnsent())
                || log.hasUntaken()
                || ready.isNew(termState.term(), termState.votedFor(), log.commitIndex(), missing())
                || installation.hasUntaken();
    }

    /** Whether there are committed entries that have not been handed out. */
    public boolean hasCommitted() {
        return !installation.isUnderWay() && log.hasCommitted();
    }

    /**
     * Takes out what is to be done now; see {@link Ready} for the order.
     *
     * @param committedBytesMax how much data to hand to the state machine, at least one entry; 0 for none
     */
    public Ready ready(long committedBytesMax) {
        if (termState.role() instanceof LeaderRole leader) {
            leader.flush();
        }
        HardState now = hardState();
        List<Entry> entries = log.hasUntaken() ? log.takeForAppend() : List.of();
        List<Entry> committed =
                committedBytesMax > 0 && hasCommitted() ? log.takeCommitted(committedBytesMax) : List.of();
        return ready.take(now, log.hasCommittedUnappliedConfig(), entries, installation.take(), committed);
    }

    // ---- how it stands ----

    /** Whether the disk has lost entries that this member may have acknowledged, and that it does not have again. */
    public boolean lacksEntries() {
        return !missing().equals(LogPosition.START);
    }

    public RoleKind role() {
        return termState.role().kind();
    }

    public long term() {
        return termState.term();
    }

    /** Who leads; 0 if unknown. */
    public long leaderId() {
        return termState.role().leaderId();
    }

    /** Whether this member leads, or has heard its leader within an election timeout. */
    public boolean hasFreshLeader() {
        return termState.role().hasFreshLeader();
    }

    public long commitIndex() {
        return log.commitIndex();
    }

    public Membership membership() {
        return membership;
    }

    /** How the other members stand, ascending by id; empty unless this member leads. */
    public List<MemberProgress> progress() {
        return termState.role() instanceof LeaderRole leader ? leader.replication.progress() : List.of();
    }

    /** Whether this member alone is a majority. */
    private boolean isSoleVoter() {
        return membership.voters().size() == 1 && membership.isVoter(id());
    }

    /**
     * Whether what this member has applied is at any time all that anybody could have seen, without asking anybody: it
     * leads, there is no other member, not even a learner that could be ahead with applying, and it has found out what
     * earlier terms committed.
     */
    public boolean mayReadLocally() {
        return role() == RoleKind.LEADER
                && isSoleVoter()
                && membership.learners().isEmpty()
                && log.term(log.commitIndex()) == term();
    }

    // ---- for the roles ----

    long id() {
        return config.memberId();
    }

    RaftConfig config() {
        return config;
    }

    RaftLog log() {
        return log;
    }

    TermState termState() {
        return termState;
    }

    /** The election timeout, lengthened by lot so that members rarely stand at the same time (the paper, section 5.2). */
    int drawElectionTicks() {
        return config.electionTicks() + random.nextInt(config.electionTicks());
    }

    void needSnapshot(long memberId) {
        ready.needSnapshot(memberId);
    }

    /** The leader counts on entries that are not here: the disk has lost them. */
    void lost(LogPosition end) {
        missing = missing.isBefore(end) ? end : missing;
    }

    /**
     * Whether a log that ends like this is at least as good as this member's, with what that has lost (the paper, section
     * 5.4.1).
     */
    boolean isUpToDate(LogPosition end) {
        return !end.isBefore(log.end()) && !end.isBefore(missing());
    }

    /** {@link HardState#missing}. Once the log is as good as before, everything committed that was lost is in it again. */
    private LogPosition missing() {
        if (!missing.equals(LogPosition.START) && !log.end().isBefore(missing)) {
            missing = LogPosition.START;
        }
        return missing;
    }

    /** Whether a snapshot is taking the place of the log. */
    boolean isInstalling() {
        return installation.isUnderWay();
    }

    void send(Message message) {
        ready.send(message);
    }

    void acknowledge(AppendResponse answer) {
        ready.acknowledge(answer);
    }

    void readReady(ReadState state) {
        ready.readReady(state);
    }

    void deliver(Message message) {
        message.deliverTo(termState.role());
    }

    /**
     * Whether it may stand for election: it is a voter, and it knows who the others are. No change of membership is certain
     * that it has not taken account of, so that the majority it would win is the right one. If it lacks entries, there is no
     * change at all that has not taken effect, since what it lacks may have been committed after it; and it is not alone,
     * since then nobody could say what was committed.
     */
    boolean isElectable() {
        boolean knowsVoters =
                lacksEntries() ? !isSoleVoter() && !log.hasUnappliedConfig() : !log.hasCommittedUnappliedConfig();
        return membership.isVoter(id()) && !installation.isUnderWay() && !walStalled && knowsVoters;
    }

    /**
     * How many votes it takes to elect this member. Nobody who has an entry that this one lacks votes for it. With so many
     * votes, those that are left and this member itself, which may have had the entry, are no majority: it was not committed.
     */
    int votesNeeded() {
        int voters = membership.voters().size();
        return lacksEntries() ? voters - membership.quorum() + 2 : membership.quorum();
    }

    /** A sole voter has nobody to wait for and nobody to ask. */
    private boolean campaignIfAlone() {
        if (role() == RoleKind.LEADER || !isSoleVoter() || !isElectable()) {
            return false;
        }
        termState.becomeCandidate(false, LeadershipMove.ELECTION_TIMEOUT);
        return true;
    }

    /** What the disk is to hold, or holds already. */
    public HardState hardState() {
        return new HardState(termState.term(), termState.votedFor(), log.commitIndex(), missing());
    }

    /** For tests and logs. */
    @Override
    public String toString() {
        return Long.toHexString(id()) + " " + role() + "@" + term() + " last " + log.lastIndex() + " commit "
                + log.commitIndex();
    }

    /** The last entry, written down or not. */
    public long lastIndex() {
        return log.lastIndex();
    }

    /** The term, and the log end by which this member votes. */
    public RaftPosition position() {
        return new RaftPosition(term(), lacksEntries() ? missing : log.end());
    }

    /** The term of {@link #durableIndex}. */
    public long durableTerm() {
        return log.term(durableIndex());
    }
}

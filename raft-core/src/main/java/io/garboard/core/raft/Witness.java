package io.garboard.core.raft;

import io.garboard.core.raft.WitnessRecord.Kind;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lets one of two voters go on alone, by a series of records that are each created only once. See ADR 0055.
 *
 * <p>An attempt reads the newest record, and may then create the next: a claim, which names this member, or a release,
 * which names both. One attempt runs at a time. A member with a {@link Warrant} goes on alone without one. Ticks decide
 * only when to try, never what is safe. Confined to the thread of {@link RaftCore}.
 */
public final class Witness {

    /** The longest pause between reads without the other voter, in election timeouts. */
    private static final int APART_ELECTIONS = 5;

    /** A member that waits for the next record pauses for this part of the time that it has waited. */
    private static final int BACKOFF_DIVISOR = 4;

    /** A call to the store. The caller must report its outcome, however late. */
    public sealed interface Request {}

    /** Asks for the newest record of the applied membership. See {@link #read}. */
    public record Read() implements Request {}

    /** Asks to create a record if its number is free. See {@link #created}. */
    public record Create(WitnessRecord record) implements Request {}

    private enum Step {
        IDLE,
        READING,
        SAVING_TERM,
        CLAIMING,
        COMMITTING,
        RELEASING
    }

    private final RaftCore core;
    private final int electionTicks;
    private final Warrant warrant;
    final OtherVoter other;

    /** Null if there is no witness. */
    private @Nullable ToLongFunction<Entry> removedBy;

    private long restTicks;

    private boolean isAlone;
    private @Nullable WitnessRecord newest;
    private @Nullable Request request;

    private Step step = Step.IDLE;
    /** The term and membership that the attempt is for. It is void once they change, or its leader steps down. */
    private long term;

    private long configIndex;
    private boolean isDeposed;
    private boolean hasFailed;
    /** Whether the last read has failed. A full store fails only creations, and its reads are no news. */
    private boolean wasUnread;
    /** The record that the attempt is to create. */
    private WitnessRecord next = WitnessRecord.of("", 0, Kind.UNTRIED);

    /** The entry of the last release that this process has sent to the store. */
    private LogPosition lastRelease = LogPosition.START;

    /** The term that this member has begun in order to use its warrant; 0 if there is none. */
    private long resumedTerm;

    /** Whether the store has had its chance to contradict a warrant from the disk. */
    private boolean hasAsked;

    /** Whether this process has got its warrant itself, or has read a record that agrees with it. */
    private boolean isConfirmed;

    /** For how much longer the follower that has promised may still be stopping, rather than back. */
    private long stoppingTicks;

    /** Whether the follower is back, and may still be barred by its promise. */
    private boolean owesRelease;

    private boolean isStopping;
    private boolean hasProposedChange;
    private long persistedTerm;
    private long walStalledTicks;
    private long idleTicks;
    /** For how long the reads have brought nothing new. */
    private long calmTicks;

    private boolean isInContact;
    private boolean isInDoubt;

    Witness(RaftCore core) {
        this.core = core;
        this.electionTicks = core.config().electionTicks();
        this.warrant = new Warrant(core);
        this.other = new OtherVoter(core);
    }

    // ---- for the caller of the core ----

    /**
     * Turns the witness on.
     *
     * @param removedId tells whom a membership change removes, or 0
     * @param pauseTicks the longest pause between reads while both voters run
     */
    public void enable(ToLongFunction<Entry> removedId, WitnessStanding onDisk, long pauseTicks) {
        removedBy = removedId;
        restTicks = pauseTicks;
        warrant.load(onDisk);
    }

    /** Whether this member leads, and commits and reads without the other voter. */
    public boolean isAlone() {
        return isAlone;
    }

    /** Whether the other voter leads or follows this one, as of the last {@link #takeRequest}. */
    public boolean isInContact() {
        return isInContact;
    }

    /** Whether this member needs no store to go on alone. */
    public boolean isWarranted() {
        return isPair() && warrant.isValidWithout(other.id());
    }

    /** Advances the attempt, and returns its next call to the store, if any. Call after each batch of events. */
    public @Nullable Request takeRequest() {
        if (isInContact != (isPair() && other.isInContact())) {
            isInContact = !isInContact;
            calmTicks = 0;
            doubt();
        }
        advance();
        useWarrant();
        Request taken = request;
        request = null;
        return taken;
    }

    /** Reports that this member stops. It then neither claims nor voids: the other could not undo that without it. */
    public void stopping() {
        isStopping = true;
    }

    /** Asks for a read without the usual pause. */
    public void doubt() {
        isInDoubt = true;
    }

    /** Reports the outcome of a {@link Read}; null if the store did not respond. */
    public void read(@Nullable WitnessRecord found) {
        boolean isNews = wasUnread != (found == null) || (found != null && !found.equals(newest));
        calmTicks = isNews ? 0 : calmTicks;
        step = Step.IDLE;
        wasUnread = found == null;
        hasFailed = found == null;
        if (core.log().appliedConfigIndex() != configIndex) {
            return;
        }
        hasAsked = true;
        if (found == null) {
            return;
        }
        newest = found;
        term = core.term();
        isDeposed = false;
        if (contradictsWarrant(found)) {
            isAlone = false;
            warrant.drop();
        }
        if (!found.isDetached()) {
            follow(found);
        }
    }

    private void follow(WitnessRecord found) {
        isConfirmed |= found.kind() == Kind.BOTH || found.kind() == Kind.ONE;
        if (!warrant.standing().bars(found)) {
            warrant.endPromise();
        }
        if (wantsClaim() && allowsClaim(found)) {
            claim(found);
        } else if (wantsRelease() && needsRelease(found)) {
            release(found);
        } else if (lacksClaim(found)) {
            claim(found);
        } else if (found.namesBoth() && warrant.standing().bars(found) && other.leads() && !isStopping) {
            // The leader may not know of the promise. A void record brings a trial, and then a release.
            next = WitnessRecord.of(found.series(), found.number() + 1, Kind.UNTRIED);
            create(Step.RELEASING);
        }
    }

    /** Reports whether this very {@link Create} has made the record, and the record was then the newest. */
    public void created(boolean isCreated) {
        boolean wasClaim = step == Step.CLAIMING;
        step = Step.IDLE;
        hasFailed = !isCreated;
        if (isCreated && core.log().appliedConfigIndex() == configIndex) {
            newest = next;
            calmTicks = 0;
        }
        if (wasClaim && isCreated && isCurrent() && mayClaim()) {
            grant(next.released(), 0);
            goAlone();
        } else if (leader() != null) {
            leader().quorumChanged();
        }
    }

    /** Reports that a hard state with this term is on disk. */
    public void persistedTerm(long onDisk) {
        persistedTerm = onDisk;
    }

    /** Returns a standing to write to disk, if there is one. Report that it is durable with {@link #saved}. */
    public @Nullable WitnessStanding takeUnsaved() {
        return warrant.takeUnsaved();
    }

    public void saved() {
        warrant.saved();
    }

    public boolean isSaved() {
        return warrant.isSaved();
    }

    /**
     * Promises the leader to claim on no record so far. Tell it the result once that {@link #isSaved}.
     *
     * @return null unless the other voter leads
     */
    public @Nullable LogPosition promise() {
        if (!isPair() || !other.leads()) {
            return null;
        }
        LogPosition upTo = new LogPosition(core.log().lastTerm() == core.term() ? core.lastIndex() : 0, core.term());
        warrant.promise(upTo);
        return upTo;
    }

    /**
     * Takes the follower's promise as a warrant, unless it is late: a release since then has ended it.
     *
     * @param lastRecord the number of the last record that the follower has read, or may have created
     */
    public void promised(long memberId, LogPosition upTo, long lastRecord) {
        boolean isToThisLeader = leader() != null && upTo.term() == core.term();
        if (isToThisLeader && isPair() && memberId == other.id() && !upTo.isBefore(lastRelease)) {
            stoppingTicks = restTicks;
            if (isWarranted() && !warrant.standing().restsOnAPromise()) {
                grant(warrant.standing().since(), 0);
            } else {
                grant(upTo, Math.max(lastRecord, newest == null ? 0 : newest.number()) + 1);
            }
        }
    }

    // ---- claim and release ----

    private void advance() {
        if (step == Step.IDLE && knowsPair() && isReadDue()) {
            step = Step.READING;
            term = core.term();
            configIndex = core.log().appliedConfigIndex();
            idleTicks = 0;
            isInDoubt = false;
            request = new Read();
        } else if ((step == Step.SAVING_TERM && (!isCurrent() || isStopping))
                || (step == Step.COMMITTING && (!isCurrent() || other.isLost()))) {
            step = Step.IDLE;
        } else if (step == Step.SAVING_TERM && persistedTerm >= term) {
            create(Step.CLAIMING);
        } else if (step == Step.COMMITTING
                && core.commitIndex() >= next.released().index()) {
            createRelease();
        }
    }

    private void create(Step creating) {
        step = creating;
        request = new Create(next);
    }

    private boolean isReadDue() {
        WitnessRecord known = newest;
        long longest = isInContact ? restTicks : (long) APART_ELECTIONS * electionTicks;
        long backoff = Math.clamp(calmTicks / BACKOFF_DIVISOR, 1, longest);
        if (hasFailed) {
            return idleTicks >= (wantsClaim() ? electionTicks : Math.max(electionTicks, backoff));
        } else if (known == null || term != core.term()) {
            return true;
        } else if (known.isDetached()) {
            return idleTicks >= backoff;
        } else if (isInDoubt
                || (wantsClaim() && allowsClaim(known))
                || (wantsRelease() && needsRelease(known))
                || lacksClaim(known)) {
            return idleTicks > 0;
        }
        boolean isSettled = isAlone ? known.namesOnly(core.id()) : known.namesBoth();
        return idleTicks >= (isSettled ? longest : backoff);
    }

    private boolean allowsClaim(WitnessRecord found) {
        return (found.kind() == Kind.BOTH || found.namesOnly(core.id()))
                && !isWarranted()
                && !warrant.standing().bars(found)
                && !isRolledBack(found);
    }

    /** Whether the log lacks the last release. It may have gone on from an earlier entry, by an old warrant. */
    private boolean isRolledBack(WitnessRecord found) {
        RaftLog log = core.log();
        LogPosition released = found.released();
        return log.end().isBefore(released)
                || (found.kind() == Kind.BOTH
                        && released.index() >= log.firstIndex()
                        && !log.matches(released.index(), released.term()));
    }

    /** Whether this member is alone by a promise, or beside a restore drill, and the store should say so. */
    private boolean lacksClaim(WitnessRecord found) {
        return isAlone && !found.namesOnly(core.id()) && hasDecision(found);
    }

    private static boolean hasDecision(WitnessRecord found) {
        return found.kind() == Kind.BOTH || found.kind() == Kind.ONE || found.kind() == Kind.SUSPENDED;
    }

    private boolean needsRelease(WitnessRecord found) {
        if (warrant.standing().restsOnAPromise() && stoppingTicks > 0) {
            // A release costs the warrant even if it fails, and the follower may be gone before the next try.
            return false;
        } else if (found.namesBoth()) {
            return owesRelease
                    || warrant.standing().hasWarrant()
                    || warrant.standing().bars(found);
        }
        return !found.isDetached() && (hasDecision(found) || found.kind() == Kind.TRIED);
    }

    /**
     * A follower first saves a new term. It then acknowledges nothing more to the old leader, whose release could
     * otherwise follow this claim. And a member whose disk hangs never takes the record from a healthy one.
     */
    private void claim(WitnessRecord found) {
        next = found.claim(core.id(), isAlone ? warrant.standing().since() : LogPosition.START);
        if (leader() == null) {
            core.termState().becomeCandidate(false, LeadershipMove.ELECTION_TIMEOUT);
            term = core.term();
            step = Step.SAVING_TERM;
        } else {
            create(Step.CLAIMING);
        }
    }

    private void goAlone() {
        isAlone = true;
        stoppingTicks = Math.min(stoppingTicks, electionTicks);
        if (leader() == null) {
            core.recordLeadershipMove(LeadershipMove.ELECTION_TIMEOUT);
            core.termState().becomeLeader();
        }
        other.leftBehind();
        requireLeader().quorumChanged();
    }

    private void endAlone() {
        isAlone = false;
        other.countedAgain();
    }

    /** The entry is appended after the read, so its commit proves that the claim that was read is over. */
    private void release(WitnessRecord found) {
        endAlone();
        next = found.release(new LogPosition(requireLeader().appendEmpty(), core.term()));
        step = Step.COMMITTING;
    }

    /** The request may land at any later time, so the warrant must be gone from the disk first. */
    private void createRelease() {
        warrant.drop();
        if (warrant.isSaved()) {
            lastRelease = next.released();
            owesRelease = false;
            create(Step.RELEASING);
        }
    }

    private boolean isCurrent() {
        return term == core.term() && !isDeposed && core.log().appliedConfigIndex() == configIndex;
    }

    // ---- the warrant ----

    private void grant(LogPosition since, long barredFrom) {
        warrant.grant(other.id(), since, barredFrom);
        hasAsked = true;
        isConfirmed = true;
        step = step == Step.COMMITTING ? Step.IDLE : step;
    }

    private void useWarrant() {
        if (!warrant.standing().hasWarrant()) {
            resumedTerm = 0;
        } else if (isWarranted() && hasAsked && wantsClaim()) {
            resume();
        } else if (isAlone && wantsRelease() && (hasFailed || newest == null || !needsRelease(newest))) {
            // No release can be written now. Both disks get the writes all the same.
            endAlone();
        } else if (warrant.standing().restsOnAPromise() && isOtherBack()) {
            // It may be back with an earlier disk, which lacks the promise.
            warrant.drop();
            owesRelease = true;
        } else if (!core.isInstalling()
                && core.durableTerm() > warrant.standing().term()) {
            warrant.drop();
        }
    }

    private boolean isOtherBack() {
        return stoppingTicks == 0 && !isAlone && wantsRelease() && other.hasAllCommitted();
    }

    /** The renewed warrant is saved before the first entry of the new term, which would otherwise end it. */
    private void resume() {
        if (leader() == null && resumedTerm != core.term()) {
            core.termState().becomeCandidate(false, LeadershipMove.ELECTION_TIMEOUT);
            resumedTerm = core.term();
        } else if (persistedTerm >= core.term()) {
            warrant.renew();
            if (warrant.isSaved()) {
                goAlone();
            }
        }
    }

    /** A restore stops all but a member that has run since before. */
    private boolean contradictsWarrant(WitnessRecord found) {
        return found.kind() == Kind.ENDED
                || (found.kind() == Kind.SUSPENDED && !(isAlone && isConfirmed))
                || (isWarranted() && warrant.standing().isContradictedBy(found));
    }

    // ---- conditions ----

    /** Whether this member is one of two voters, and has a witness. */
    public boolean isPair() {
        return removedBy != null && other.exists();
    }

    /** Whether the state machine has the membership that the core has, which names the series. */
    private boolean knowsPair() {
        return isPair() && !core.log().hasCommittedUnappliedConfig() && !core.isInstalling();
    }

    /** The other voter may have committed a change in this log and gone on with new voters, unless this leader made it, or it removes that voter. */
    private boolean mayClaim() {
        LeaderRole leader = leader();
        boolean isOwnChange = leader != null && leader.hasCommittedInTerm();
        return knowsPair()
                && !core.lacksEntries()
                && (isOwnChange || !core.log().hasUnappliedConfig() || isBeingRemoved(other.id()));
    }

    /** Whether the one change that is not applied yet removes this member. */
    private boolean isBeingRemoved(long memberId) {
        Entry change = core.log().onlyUnappliedConfig();
        return change != null && removedBy != null && removedBy.applyAsLong(change) == memberId;
    }

    private boolean wantsClaim() {
        return !isAlone
                && !isStopping
                && other.isLost()
                && mayClaim()
                && !core.isWalStalled()
                && !core.holdsElections();
    }

    private boolean wantsRelease() {
        return other.hasCaughtUp()
                && knowsPair()
                && !core.log().hasUnappliedConfig()
                && requireLeader().hasCommittedInTerm();
    }

    private @Nullable LeaderRole leader() {
        return core.termState().role() instanceof LeaderRole leader ? leader : null;
    }

    private LeaderRole requireLeader() {
        return (LeaderRole) core.termState().role();
    }

    // ---- for the core and its roles ----

    void tick() {
        idleTicks++;
        calmTicks++;
        stoppingTicks = Math.max(0, stoppingTicks - 1);
        walStalledTicks = core.isWalStalled() ? walStalledTicks + 1 : 0;
        other.tick();
        if (leader() == null || !isPair()) {
            return;
        }
        if (walStalledTicks >= electionTicks && newest != null && newest.kind() == Kind.BOTH && !isWarranted()) {
            // The follower would otherwise wait for this disk forever.
            requireLeader().resign(other.id(), LeadershipMove.SLOW_DISK);
        } else if (isAlone) {
            requireLeader().quorumChanged();
        }
    }

    /** Call before the new leader's first entry. */
    void elected() {
        if (isWarranted()) {
            warrant.renew();
        }
    }

    void deposed() {
        isAlone = false;
        isDeposed = true;
        hasProposedChange = false;
        resumedTerm = 0;
        other.followsNoMore();
    }

    void proposedChange() {
        hasProposedChange = true;
    }

    void votersChanged() {
        isAlone = false;
        newest = null;
    }

    /**
     * A new series has no record on which the other voter could claim, so the leader that begins it gets a warrant. Not
     * after three voters, two of which may have elected another leader.
     */
    void membershipChanged(Membership before) {
        Membership now = core.membership();
        boolean hasNewVoters = !now.voters().equals(before.voters());
        boolean hasLostLearner = !before.learners().stream().allMatch(now::contains);
        if (hasNewVoters) {
            votersChanged();
        }
        newest = hasLostLearner ? null : newest;
        if (leader() == null) {
            // A change that is replayed after a restart is older than the warrant.
            return;
        }
        if (isPair()
                && (hasNewVoters ? before.voters().equals(List.of(core.id())) : hasLostLearner && hasProposedChange)) {
            grant(core.log().end(), 0);
        } else if (hasNewVoters) {
            warrant.drop();
        }
    }

    /** Whether a leader that hears no quorum goes on leading: it is alone, or may be in a moment. */
    boolean keepsLeader() {
        boolean isAllowed =
                isWarranted() || (!hasFailed && newest != null && !newest.isDetached() && allowsClaim(newest));
        return isAlone || (isAllowed && other.isWorthWaiting() && wantsClaim());
    }

    /**
     * Returns the last entry that this leader may commit without the other voter; 0 if it is not alone. Its own removal
     * is excluded, since that would remove the only copy of the entries.
     */
    long aloneIndex() {
        RaftLog log = core.log();
        if (!isAlone) {
            return 0;
        }
        // Only this leader can have made that change, and it appends nothing after one.
        return Math.min(log.persistedIndex(), isBeingRemoved(core.id()) ? log.lastIndex() - 1 : Long.MAX_VALUE);
    }

    /** Whether this leader's own word confirms a read. New voters may have elected another leader already. */
    boolean confirmsReads() {
        return isAlone && !core.log().hasCommittedUnappliedConfig();
    }

    /** Whether a transfer must wait, since the successor could not go on once this member has stopped. */
    boolean delaysTransfer() {
        return isAlone || step == Step.COMMITTING || step == Step.RELEASING;
    }

    /**
     * Whether this member must not campaign. Entries that it has lost may have been committed by it alone, so the other's
     * vote proves nothing. And without pre-votes, each campaign would void a claim in a slow store.
     */
    boolean barsCampaign() {
        boolean mayHaveBeenAlone = warrant.standing().hasWarrant() || newest == null || newest.mayNameOnly(core.id());
        boolean isClaiming = ((step == Step.SAVING_TERM || step == Step.CLAIMING) && isCurrent())
                || (resumedTerm == core.term() && isWarranted() && wantsClaim());
        return isPair()
                && ((core.lacksEntries() && mayHaveBeenAlone)
                        || (isClaiming && !core.config().preVote()));
    }
}

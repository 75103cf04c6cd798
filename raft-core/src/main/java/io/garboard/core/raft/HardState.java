package io.garboard.core.raft;

/**
 * The Raft state that must survive a crash, besides the entries (Raft paper, figure 2).
 *
 * @param votedFor the member that got this member's vote in {@code term}; 0 if none
 * @param commitIndex may lag. It can be relearned, so a change needs no fsync unless it commits a membership change
 * @param missing the end of the log before the disk lost entries; {@link LogPosition#START} if none are missing. Lost
 *     entries may be committed, so until they are recovered this member votes as if it had them, and needs extra votes
 *     to be elected
 */
public record HardState(long term, long votedFor, long commitIndex, LogPosition missing) {

    public static final HardState INITIAL = new HardState(0, 0, 0);

    public HardState(long term, long votedFor, long commitIndex) {
        this(term, votedFor, commitIndex, LogPosition.START);
    }

    /** Returns whether the change from {@code previous} must be fsynced before another member learns of it. */
    boolean mustSyncAfter(HardState previous) {
        return term != previous.term || votedFor != previous.votedFor || previous.missing.isBefore(missing);
    }
}

package io.garboard.core.raft;

/**
 * A member's current term and the end of its log.
 *
 * @param logEnd includes entries that are not fsynced yet, and those that the member's disk has lost
 */
public record RaftPosition(long term, LogPosition logEnd) {

    public static final RaftPosition START = new RaftPosition(0, LogPosition.START);

    public RaftPosition max(RaftPosition other) {
        return new RaftPosition(Math.max(term, other.term), logEnd.isBefore(other.logEnd) ? other.logEnd : logEnd);
    }
}

package io.garboard.core.raft;

/** A vote or pre-vote that this member has refused, recorded for logging. */
public record VoteRefusal(long candidateId, long term, boolean preVote, Reason reason) {

    public enum Reason {
        HAS_LEADER("this member has a leader"),
        ALREADY_VOTED("this member has already voted in that term"),
        STALE_TERM("this member is in a later term"),
        STALE_LOG("the candidate's log is behind this member's"),
        LOST_ENTRIES("the candidate lacks entries that this member has acknowledged and then lost");

        private final String text;

        Reason(String text) {
            this.text = text;
        }

        public String text() {
            return text;
        }
    }
}

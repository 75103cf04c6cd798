package io.garboard.core.raft;

/** Thrown when a Raft invariant does not hold. The caller of {@link RaftCore} then halts the member. */
public final class InvariantViolation extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final boolean divergence;

    public InvariantViolation(String message) {
        this(message, false);
    }

    InvariantViolation(String message, boolean divergence) {
        super(message);
        this.divergence = divergence;
    }

    /** Returns whether the leader's log conflicts with an entry committed here, which no restart can repair. */
    public boolean isDivergence() {
        return divergence;
    }

    /** Throws unless the condition holds. Formats the message only on failure, so it suits hot paths. */
    static void check(boolean holds, String format, long number) {
        if (!holds) {
            throw new InvariantViolation(format.replace("{}", Long.toString(number)));
        }
    }

    /** Throws unless the condition holds. Always enabled, because a member with broken consensus must stop. */
    static void check(boolean holds, String message) {
        if (!holds) {
            throw new InvariantViolation(message);
        }
    }
}

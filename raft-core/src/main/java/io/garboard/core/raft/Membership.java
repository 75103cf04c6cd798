package io.garboard.core.raft;

import java.util.List;

/**
 * The IDs of a cluster's members. Voters count towards the quorum; learners only receive the log.
 *
 * <p>Both lists are sorted and free of duplicates, so {@code equals} compares them as sets.
 */
public record Membership(List<Long> voters, List<Long> learners) {

    /** The membership before a member has applied its first configuration entry. */
    public static final Membership EMPTY = new Membership(List.of(), List.of());

    public Membership {
        voters = voters.stream().distinct().sorted().toList();
        learners = learners.stream().distinct().sorted().toList();
        for (Long learner : learners) {
            if (voters.contains(learner)) {
                throw new IllegalArgumentException("member " + Long.toHexString(learner) + " is voter and learner");
            }
        }
    }

    public static Membership ofVoters(Long... voters) {
        return new Membership(List.of(voters), List.of());
    }

    public boolean isVoter(long memberId) {
        return voters.contains(memberId);
    }

    public boolean isLearner(long memberId) {
        return learners.contains(memberId);
    }

    public boolean contains(long memberId) {
        return isVoter(memberId) || isLearner(memberId);
    }

    public int quorum() {
        return voters.size() / 2 + 1;
    }
}

package io.garboard.core.membership;

import io.garboard.core.cluster.ClusterMember;
import java.util.List;

/**
 * The rules of {@code --strict-reconfig-check}: after a membership change, a majority of the voters must have started
 * at least once, and a majority must be healthy.
 *
 * <p>Source: etcd's {@code server/etcdserver/api/membership/cluster.go} and {@code server/etcdserver/util.go}.
 */
public final class QuorumRules {

    private QuorumRules() {}

    public static boolean mayAddVoter(List<ClusterMember> voters) {
        int total = voters.size() + 1;
        int started = started(voters);
        // A single member may add a second, although the quorum then needs both: there is no other way to grow.
        return (started == 1 && total == 2) || started >= majority(total);
    }

    /**
     * Returns whether the healthy voters remain a majority after adding a member that is not running yet. This also
     * applies to a new learner, since it is meant to become a voter. A single voter may always add a member.
     */
    public static boolean hasHealthyQuorumAfterAdd(int voters, int healthy) {
        return voters == 1 || healthy >= majority(voters + 1);
    }

    public static boolean mayRemoveVoter(List<ClusterMember> voters, long id) {
        List<ClusterMember> rest =
                voters.stream().filter(member -> member.id() != id).toList();
        return started(rest) >= majority(rest.size());
    }

    /** Returns whether a majority of the voters has started after a promotion. The learner counts as started. */
    public static boolean mayPromote(List<ClusterMember> voters) {
        return started(voters) + 1 >= majority(voters.size() + 1);
    }

    private static int started(List<ClusterMember> members) {
        return (int) members.stream().filter(ClusterMember::isStarted).count();
    }

    private static int majority(int members) {
        return members / 2 + 1;
    }
}

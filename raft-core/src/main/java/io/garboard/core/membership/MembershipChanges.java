package io.garboard.core.membership;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.MembershipChange;
import io.garboard.core.error.EtcdError;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates and applies membership changes. The outcome depends only on the applied membership and the change, so all
 * members decide alike. An invalid change may reach the log, and is rejected when it is applied.
 *
 * <p>Source: etcd's {@code server/etcdserver/api/membership/cluster.go}.
 */
public final class MembershipChanges {

    private static final Logger LOG = LoggerFactory.getLogger(MembershipChanges.class);

    private MembershipChanges() {}

    /** Returns the error that rejects the change, or null if the change is valid. */
    public static @Nullable EtcdError check(MembershipChange change, ClusterMembership cluster) {
        if (cluster.isRemoved(change.getMemberId())) {
            return EtcdError.MEMBER_NOT_FOUND;
        }
        ClusterMember known = cluster.member(change.getMemberId());
        return switch (change.getKind()) {
            case ADD_VOTER -> add(change, known, cluster);
            case ADD_LEARNER -> addLearner(change, known, cluster);
            case PROMOTE ->
                known == null ? EtcdError.MEMBER_NOT_FOUND : known.learner() ? null : EtcdError.MEMBER_NOT_LEARNER;
            case REMOVE -> known == null ? EtcdError.MEMBER_NOT_FOUND : remove(known, cluster);
            case ISOLATE -> known == null ? EtcdError.MEMBER_NOT_FOUND : null;
            case UPDATE ->
                known == null
                        ? EtcdError.MEMBER_NOT_FOUND
                        : isPeerUrlInUse(change, cluster) ? EtcdError.PEER_URL_EXISTS : null;
            case UNRECOGNIZED ->
                throw new IllegalStateException(
                        "the WAL contains a membership change that this version does not know: start the"
                                + " version that wrote it");
        };
    }

    private static @Nullable EtcdError add(
            MembershipChange change, @Nullable ClusterMember known, ClusterMembership cluster) {
        if (known != null) {
            return EtcdError.MEMBER_EXISTS;
        }
        return isPeerUrlInUse(change, cluster) ? EtcdError.PEER_URL_EXISTS : null;
    }

    private static @Nullable EtcdError addLearner(
            MembershipChange change, @Nullable ClusterMember known, ClusterMembership cluster) {
        EtcdError refusal = add(change, known, cluster);
        if (refusal != null) {
            return refusal;
        }
        long learners =
                cluster.members().stream().filter(ClusterMember::learner).count();
        return learners + 1 > change.getMaxLearners() ? EtcdError.TOO_MANY_LEARNERS : null;
    }

    /**
     * Refuses to remove the last voter, since concurrent removals can each pass the strict reconfiguration check. This
     * needs no new {@link CommandFormat}: earlier releases differ only where they would destroy the cluster.
     */
    private static @Nullable EtcdError remove(ClusterMember member, ClusterMembership cluster) {
        boolean lastVoter = !member.learner() && cluster.voters().size() == 1;
        return lastVoter ? EtcdError.NOT_ENOUGH_STARTED_MEMBERS : null;
    }

    private static boolean isPeerUrlInUse(MembershipChange change, ClusterMembership cluster) {
        Set<String> wanted = new HashSet<>(change.getPeerUrlsList());
        return cluster.members().stream()
                .filter(member -> member.id() != change.getMemberId())
                .map(ClusterMember::peerUrls)
                .flatMap(List::stream)
                .anyMatch(wanted::contains);
    }

    /**
     * Applies a change, unless earlier changes have made it invalid. Call on the apply loop.
     *
     * @return the error that rejects the change, or null if it was applied
     */
    public static @Nullable EtcdError apply(byte[] payload, ClusterMembership cluster) {
        MembershipChange change = parse(payload);
        EtcdError refusal = check(change, cluster);
        if (refusal == null) {
            execute(change, cluster);
        }
        LOG.info(
                "membership change: kind={} member={} peerUrls={} outcome={}",
                change.getKind(),
                Long.toHexString(change.getMemberId()),
                change.getPeerUrlsList(),
                refusal == null ? "applied" : refusal.text());
        return refusal;
    }

    private static void execute(MembershipChange change, ClusterMembership cluster) {
        long id = change.getMemberId();
        switch (change.getKind()) {
            case ADD_VOTER -> cluster.put(new ClusterMember(id, "", change.getPeerUrlsList(), List.of(), false));
            case ADD_LEARNER -> cluster.put(new ClusterMember(id, "", change.getPeerUrlsList(), List.of(), true));
            case PROMOTE -> cluster.put(known(id, cluster).promoted());
            case REMOVE -> cluster.remove(id);
            case UPDATE -> cluster.put(known(id, cluster).withPeerUrls(change.getPeerUrlsList()));
            case ISOLATE -> {
                cluster.members().stream()
                        .filter(member -> member.id() != id)
                        .forEach(member -> cluster.forceOut(member.id()));
                cluster.put(known(id, cluster).promoted());
            }
            case UNRECOGNIZED -> throw new IllegalStateException("checked before");
        }
    }

    private static ClusterMember known(long id, ClusterMembership cluster) {
        ClusterMember member = cluster.member(id);
        if (member == null) {
            throw new IllegalStateException("checked before");
        }
        return member;
    }

    private static MembershipChange parse(byte[] payload) {
        try {
            return MembershipChange.parseFrom(payload);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the WAL contains a membership change that cannot be decoded", e);
        }
    }
}

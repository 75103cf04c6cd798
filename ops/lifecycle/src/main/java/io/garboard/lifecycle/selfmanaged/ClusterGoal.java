package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.peer.wire.ManagedMember;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The desired state of the cluster, according to one self-managed member's configuration.
 *
 * @param members the configured members, sorted by name, each with sorted peer URLs
 * @param mayBootstrap whether an empty cluster may be bootstrapped; false with {@code --initial-cluster-state=existing}
 * @param authenticated whether peer TLS authenticates the process at a peer URL
 * @param external null unless another tool adds and removes the members
 */
public record ClusterGoal(
        List<ManagedMember> members,
        boolean mayBootstrap,
        boolean authenticated,
        @Nullable Restore restore,
        @Nullable ContinueFrom continueFrom,
        @Nullable External external) {

    /**
     * The settings of {@code --external-membership}, with which another tool adds and removes the members.
     *
     * @param listed whether a cluster file or {@link KnownMembers} names all members; otherwise {@code members} is this
     *     member alone
     * @param peers the other members in {@code --initial-cluster}, used only as addresses to contact
     */
    public record External(boolean listed, List<ManagedMember> peers) {

        private static final int RANDOM_BITS = 40;
        private static final long PREFIX = 0x676264;

        /**
         * Returns an id for a member that the leader adds automatically. The id's prefix tells every later leader to
         * promote this learner.
         */
        public static long replacementId(long random) {
            return (PREFIX << RANDOM_BITS) | (random >>> (Long.SIZE - RANDOM_BITS));
        }

        public static boolean isReplacement(long memberId) {
            return memberId >>> RANDOM_BITS == PREFIX;
        }
    }

    /**
     * The one-time setting that restores a backup.
     *
     * @param to the time to restore to; null for the newest state, or if a revision is given
     * @param revision the revision to restore to; 0 if none is given
     * @param timeline selects the lineage if the store has several; otherwise it may be empty
     */
    public record Restore(String id, @Nullable Instant to, long revision, String timeline) {

        /** The value of {@code revision} if the setting leaves its time or revision blank. Such a setting fails. */
        public static final long EMPTY_TARGET = -1;

        public Decision decision() {
            return Decision.restore(id);
        }

        /** Returns this setting's id if the recorded one stands for it, and otherwise the recorded one. */
        public String ownSpelling(String recordedId) {
            return decision().isIn(List.of(Decision.restore(recordedId).marker())) ? id : recordedId;
        }

        /** Whether the setting asks for the newest backup, by naming no time, revision or timeline. */
        public boolean isOfNewest() {
            return to == null && revision == 0 && timeline.isEmpty();
        }

        /** Returns the marker which records that the restore was carried out with exactly these values. */
        public Decision values() {
            return decision().withValues(to + " " + revision + " " + timeline);
        }

        /**
         * Returns the marker which records that the restore was impossible with these values. Without it, the setting
         * would take effect once the backups reach its target time.
         */
        public Decision rejection() {
            return values().rejected();
        }

        public boolean isPending(Collection<String> decisions) {
            return !decision().isIn(decisions) && !rejection().isIn(decisions);
        }
    }

    /** The one-time setting that continues the cluster from one member's data after the quorum is lost. */
    public record ContinueFrom(String id, String member) {

        /**
         * Whether the cluster may continue from another member, or without data, if the named member has none.
         */
        public boolean isDisposable() {
            return id.startsWith("disposable-");
        }

        public Decision decision() {
            return Decision.continueFrom(id);
        }

        /** Returns the marker which records that the cluster was continued from the named member. */
        public Decision values() {
            return decision().withValues(member);
        }

        /** Returns the marker which records that, with this setting, a reachable majority elected no leader. */
        public Decision leaderless() {
            return decision().leaderless();
        }
    }

    public ClusterGoal {
        members = List.copyOf(members);
    }

    public ClusterGoal(
            List<ManagedMember> members,
            boolean mayBootstrap,
            boolean authenticated,
            @Nullable Restore restore,
            @Nullable ContinueFrom continueFrom) {
        this(members, mayBootstrap, authenticated, restore, continueFrom, null);
    }

    public static ManagedMember member(String name, List<String> peerUrls) {
        return ManagedMember.newBuilder()
                .setName(name)
                .addAllPeerUrls(peerUrls.stream().sorted().toList())
                .build();
    }

    public ClusterGoal withMembers(List<ManagedMember> others) {
        return new ClusterGoal(others, mayBootstrap, authenticated, restore, continueFrom, external);
    }

    /** Whether {@link #members} is the full list. With external membership it may hold only this member. */
    public boolean listsAll() {
        return external == null || external.listed();
    }

    /** Returns a copy of this goal with {@code all} as its full member list, as if the cluster file named them. */
    ClusterGoal withFullList(List<ManagedMember> all) {
        External listed = external == null ? null : new External(true, external.peers());
        return new ClusterGoal(all, mayBootstrap, authenticated, restore, continueFrom, listed);
    }

    Map<String, List<String>> addresses() {
        Map<String, List<String>> urls = new HashMap<>();
        if (external != null) {
            external.peers().forEach(peer -> urls.put(peer.getName(), peer.getPeerUrlsList()));
        }
        members.forEach(member -> urls.put(member.getName(), member.getPeerUrlsList()));
        return urls;
    }

    /** Returns the configured member whose name sorts first. Only it bootstraps or restores, so that two never do. */
    public ManagedMember firstMember() {
        return members.get(0);
    }

    public List<ManagedMember> except(String name) {
        return members.stream().filter(member -> !member.getName().equals(name)).toList();
    }

    /** Returns the configured members, with those that {@code --initial-cluster} names for another tool. */
    public List<ManagedMember> listed() {
        return external == null || external.listed()
                ? members
                : Stream.concat(members.stream(), external.peers().stream()).toList();
    }

    public int majority() {
        return members.size() / 2 + 1;
    }

    public boolean hasPendingRestore(Collection<String> decisions) {
        return restore != null && restore.isPending(decisions);
    }

    public @Nullable ContinueFrom pendingContinueFrom(Collection<String> decisions) {
        return continueFrom == null || continueFrom.decision().isIn(decisions) ? null : continueFrom;
    }

    public boolean hasPendingSetting(Collection<String> decisions) {
        return !pending(decisions).isEmpty();
    }

    /** Returns the markers of the restore and continue-from settings that are neither carried out nor rejected. */
    public List<Decision> pending(Collection<String> decisions) {
        List<Decision> pending = new ArrayList<>();
        if (restore != null && restore.isPending(decisions)) {
            pending.add(restore.decision());
        }
        if (continueFrom != null && !continueFrom.decision().isIn(decisions)) {
            pending.add(continueFrom.decision());
        }
        return pending;
    }
}

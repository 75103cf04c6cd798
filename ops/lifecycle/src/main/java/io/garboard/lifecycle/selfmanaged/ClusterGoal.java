package io.garboard.lifecycle.selfmanaged;

import io.garboard.core.peer.wire.ManagedMember;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What one member's configuration asks for.
 *
 * @param members sorted by name, each with sorted peer URLs
 * @param mayFound false with {@code --initial-cluster-state=existing}
 * @param authenticated whether peer TLS proves who answers at a peer URL
 * @param external null unless another tool adds and removes the members
 */
public record ClusterGoal(
        List<ManagedMember> members,
        boolean mayFound,
        boolean authenticated,
        @Nullable Restore restore,
        @Nullable ContinueFrom continueFrom,
        @Nullable External external) {

    /**
     * {@code --external-membership}.
     *
     * @param listed whether a cluster file or {@link KnownMembers} names all members; otherwise {@code members} is this member alone
     * @param peers the others in {@code --initial-cluster}, which only tells where to look for them
     */
    public record External(boolean listed, List<ManagedMember> peers) {

        private static final int RANDOM_BITS = 40;
        private static final long PREFIX = 0x676264;

        /** The id of a member that a leader adds by itself. Its prefix tells every later leader which learners to promote. */
        public static long replacementId(long random) {
            return (PREFIX << RANDOM_BITS) | (random >>> (Long.SIZE - RANDOM_BITS));
        }

        public static boolean isReplacement(long memberId) {
            return memberId >>> RANDOM_BITS == PREFIX;
        }
    }

    /**
     * The decision to restore a backup.
     *
     * @param to null for the newest state, or with a revision
     * @param revision 0 for none
     * @param timeline empty unless the store has several histories
     */
    public record Restore(String id, @Nullable Instant to, long revision, String timeline) {

        /** The revision of a setting whose time or revision is given without a value. No backup matches it. */
        public static final long EMPTY_TARGET = -1;

        public Decision decision() {
            return Decision.restore(id);
        }

        /** Whether it names no point and no timeline. */
        public boolean isOfNewest() {
            return to == null && revision == 0 && timeline.isEmpty();
        }

        /** Recorded if it was carried out with these values. */
        public Decision values() {
            return decision().withValues(to + " " + revision + " " + timeline);
        }

        /** Recorded if it was impossible with these values. Otherwise it would act once the backups reach its time. */
        public Decision rejection() {
            return values().rejected();
        }

        public boolean isPending(Collection<String> decisions) {
            return !decision().isIn(decisions) && !rejection().isIn(decisions);
        }
    }

    /** The decision to continue with one member's data after the quorum is lost. */
    public record ContinueFrom(String id, String member) {

        /**
         * Whether another member's data, or none, will do if that member has none. The ID says so, because earlier
         * releases refuse a config file with another key in this section.
         */
        public boolean isDisposable() {
            return id.startsWith("disposable-");
        }

        public Decision decision() {
            return Decision.continueFrom(id);
        }

        /** Recorded if it was carried out with this member. */
        public Decision values() {
            return decision().withValues(member);
        }

        /** Recorded once the member has run with the setting, and a majority that it reached elected no leader. */
        public Decision leaderless() {
            return decision().leaderless();
        }
    }

    public ClusterGoal {
        members = List.copyOf(members);
    }

    public ClusterGoal(
            List<ManagedMember> members,
            boolean mayFound,
            boolean authenticated,
            @Nullable Restore restore,
            @Nullable ContinueFrom continueFrom) {
        this(members, mayFound, authenticated, restore, continueFrom, null);
    }

    public static ManagedMember member(String name, List<String> peerUrls) {
        return ManagedMember.newBuilder()
                .setName(name)
                .addAllPeerUrls(peerUrls.stream().sorted().toList())
                .build();
    }

    public ClusterGoal withMembers(List<ManagedMember> others) {
        return new ClusterGoal(others, mayFound, authenticated, restore, continueFrom, external);
    }

    /** False if {@link #members} is this member alone for lack of a list. */
    public boolean listsAll() {
        return external == null || external.listed();
    }

    /** As if the cluster file named these members. */
    ClusterGoal listing(List<ManagedMember> all) {
        External listed = external == null ? null : new External(true, external.peers());
        return new ClusterGoal(all, mayFound, authenticated, restore, continueFrom, listed);
    }

    /** Where the configuration says that members are, by name. */
    Map<String, List<String>> addresses() {
        Map<String, List<String>> urls = new HashMap<>();
        if (external != null) {
            external.peers().forEach(peer -> urls.put(peer.getName(), peer.getPeerUrlsList()));
        }
        members.forEach(member -> urls.put(member.getName(), member.getPeerUrlsList()));
        return urls;
    }

    /** The only member that founds or restores, so that two never do. */
    public ManagedMember founder() {
        return members.get(0);
    }

    public List<ManagedMember> except(String name) {
        return members.stream().filter(member -> !member.getName().equals(name)).toList();
    }

    public int majority() {
        return members.size() / 2 + 1;
    }

    public boolean hasPendingRestore(Collection<String> decisions) {
        return restore != null && restore.isPending(decisions);
    }

    public boolean hasPendingSetting(Collection<String> decisions) {
        return !pending(decisions).isEmpty();
    }

    /** The decisions of the settings that are neither carried out nor rejected. */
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

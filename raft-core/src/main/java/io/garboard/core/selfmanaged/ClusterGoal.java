package io.garboard.core.selfmanaged;

import io.garboard.core.peer.wire.ManagedMember;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What one member's configuration asks for.
 *
 * @param members sorted by name, each with sorted peer URLs
 * @param mayFound false with {@code --initial-cluster-state=existing}
 * @param authenticated whether peer TLS proves who answers at a peer URL
 */
public record ClusterGoal(
        List<ManagedMember> members,
        boolean mayFound,
        boolean authenticated,
        @Nullable Restore restore,
        @Nullable ContinueFrom continueFrom) {

    /**
     * The decision to restore a backup.
     *
     * @param to null for the newest state, or with a revision
     * @param revision 0 for none
     * @param timeline empty unless the store has several histories
     */
    public record Restore(String id, @Nullable Instant to, long revision, String timeline) {
        String decision() {
            return decision(id);
        }

        static String decision(String id) {
            return "restore-" + id;
        }
    }

    /** The decision to continue with one member's data after the quorum is lost. */
    public record ContinueFrom(String id, String member) {
        String decision() {
            return "continue-from-" + id;
        }
    }

    public ClusterGoal {
        members = List.copyOf(members);
    }

    public static ManagedMember member(String name, List<String> peerUrls) {
        return ManagedMember.newBuilder()
                .setName(name)
                .addAllPeerUrls(peerUrls.stream().sorted().toList())
                .build();
    }

    /** The only member that founds or restores, so that two never do. */
    ManagedMember founder() {
        return members.get(0);
    }

    List<ManagedMember> except(String name) {
        return members.stream().filter(member -> !member.getName().equals(name)).toList();
    }

    int majority() {
        return members.size() / 2 + 1;
    }

    List<String> decisions() {
        List<String> decisions = new ArrayList<>();
        if (restore != null) {
            decisions.add(restore.decision());
        }
        if (continueFrom != null) {
            decisions.add(continueFrom.decision());
        }
        return decisions;
    }
}

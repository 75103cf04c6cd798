package io.garboard.core.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.MembershipChange;
import io.garboard.core.error.EtcdError;
import io.garboard.core.storage.BatchRows;
import io.garboard.spi.storage.WriteBatch;
import org.junit.jupiter.api.Test;

class MembershipChangesTest {

    private final ClusterMembership cluster = new ClusterMembership(new BatchRows(new WriteBatch()), 1);

    private EtcdError apply(MembershipChange.Kind kind, long id) {
        MembershipChange change = MembershipChange.newBuilder()
                .setKind(kind)
                .setMemberId(id)
                .addPeerUrls("http://m" + id + ":2380")
                .build();
        return MembershipChanges.apply(change.toByteArray(), cluster);
    }

    @Test
    void theLastVoterStays() {
        apply(MembershipChange.Kind.ADD_VOTER, 1);
        apply(MembershipChange.Kind.ADD_VOTER, 2);

        assertThat(apply(MembershipChange.Kind.REMOVE, 1)).isNull();
        assertThat(apply(MembershipChange.Kind.REMOVE, 2)).isEqualTo(EtcdError.NOT_ENOUGH_STARTED_MEMBERS);
        assertThat(cluster.members()).extracting(ClusterMember::id).containsExactly(2L);
    }

    @Test
    void aRemovalWithoutAQuorumIsMarkedAsForced() {
        for (long id = 1; id <= 3; id++) {
            apply(MembershipChange.Kind.ADD_VOTER, id);
        }
        apply(MembershipChange.Kind.REMOVE, 3);
        apply(MembershipChange.Kind.ISOLATE, 1);

        assertThat(cluster.isForcedOut(2)).isTrue();
        assertThat(cluster.isForcedOut(3)).isFalse();
    }
}

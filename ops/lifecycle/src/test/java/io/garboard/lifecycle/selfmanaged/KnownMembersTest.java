package io.garboard.lifecycle.selfmanaged;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.peer.wire.ManagedMember;
import java.util.List;
import org.junit.jupiter.api.Test;

class KnownMembersTest {

    private static ClusterMember member(long id, String name, boolean learner) {
        return new ClusterMember(id, name, List.of("https://" + id + ".example:2380"), List.of(), learner);
    }

    @Test
    void aLearnerThatAnotherToolAddedTakesNoPartInADecision() {
        List<ClusterMember> members = List.of(
                member(1, "voter", false),
                member(2, "added", true),
                member(3, "", false),
                member(ClusterGoal.External.replacementId(4), "replaced", true));

        assertThat(KnownMembers.of("voter", members))
                .map(ManagedMember::getName)
                .containsExactly("replaced", "voter");
        assertThat(KnownMembers.of("added", members))
                .map(ManagedMember::getName)
                .containsExactly("added", "replaced", "voter");
    }
}

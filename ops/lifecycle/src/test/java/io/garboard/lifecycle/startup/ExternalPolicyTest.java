package io.garboard.lifecycle.startup;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.lifecycle.selfmanaged.Backups;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The manual's table, for an empty member whose flags name only itself. */
class ExternalPolicyTest {

    private static final ManagedMember SELF = ClusterGoal.member("m1", List.of("https://m1"));
    private static final List<String> OTHER = List.of("https://m2");

    @ParameterizedTest
    @CsvSource(textBlock = """
            nobody,                    '',         NONE,    BootstrapCluster
            nobody,                    '',         ONE,     NO_ANSWER
            nobody,                    '',         UNKNOWN, BACKUP_STORE
            nobody,                    called,     NONE,    NO_ANSWER
            nobody,                    existing,   NONE,    NO_ANSWER
            nobody,                    others,     NONE,    NO_ANSWER
            follower started,          called,     NONE,    NO_QUORUM
            follower unstarted,        existing,   NONE,    Join
            leader unstarted learner,  existing,   NONE,    Join
            leader unstarted replaced, called,     NONE,    JOINING asks
            leader started,            '',         NONE,    JOINING asks
            leader started learner,    called,     NONE,    UNUSABLE_DATA
            leader,                    called,     NONE,    JOINING asks
            leader,                    others,     NONE,    UNWANTED
            """)
    void decides(String found, String given, Backups.Lineages store, String expected) {
        ManagedStatus.Builder peer =
                ManagedStatus.newBuilder().setState(ManagedStatus.State.RUNNING).setLeader(found.contains("leader"));
        peer.addMembersBuilder();
        if (found.contains("started")) {
            peer.addMembers(SELF.toBuilder()
                    .setId(found.contains("replaced") ? ClusterGoal.External.replacementId(-1) : 7)
                    .setUnstarted(found.contains("unstarted"))
                    .setLearner(found.contains("learner")));
        }
        ClusterGoal.External external = new ClusterGoal.External(
                false, given.equals("others") ? List.of(ClusterGoal.member("m2", OTHER)) : List.of());
        ClusterGoal goal = new ClusterGoal(List.of(SELF), !given.equals("existing"), true, null, null, external);
        Survey survey = found.equals("nobody") ? Survey.NONE : new Survey(Map.of(OTHER, peer.build()), Map.of());
        Peers outside = new Peers(
                survey, 99, true, given.equals("called"), new Backups.Listing(store, "", Set.of(), ""), false, null);
        ManagedStatus own = ManagedStatus.newBuilder()
                .setName("m1")
                .setState(ManagedStatus.State.EMPTY)
                .addWanted(SELF)
                .build();
        Step step = new ClusterPolicy(own, "", true, false, goal, outside).decide();
        assertThat(
                        step instanceof Step.Wait wait
                                ? wait.waiting().reason() + (wait.joinable() ? " asks" : "")
                                : step.getClass().getSimpleName())
                .isEqualTo(expected);
    }
}

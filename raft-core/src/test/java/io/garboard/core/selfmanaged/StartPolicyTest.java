package io.garboard.core.selfmanaged;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.ManagedStatus.State;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The manual's table. A member is a state, or LEADER, INVITER, RIVAL (another cluster's leader), DISSENTER or SILENT. */
class StartPolicyTest {

    private static final long CANDIDATE = 99;
    private static final List<ManagedMember> WANTED = Stream.of("m1", "m2", "m3")
            .map(name -> ClusterGoal.member(name, List.of("https://" + name)))
            .toList();

    @ParameterizedTest
    @CsvSource(textBlock = """
            0, STOPPED,  SILENT,    SILENT,   UNKNOWN, Start
            0, EMPTY,    EMPTY,     EMPTY,    NONE,    Found
            0, EMPTY,    EMPTY,     EMPTY,    ONE,     Restore
            1, EMPTY,    EMPTY,     EMPTY,    NONE,    FORMING
            1, EMPTY,    EMPTY,     EMPTY,    ONE,     FORMING
            0, EMPTY,    EMPTY,     EMPTY,    SEVERAL, SEVERAL_HISTORIES
            0, EMPTY,    EMPTY,     EMPTY,    UNKNOWN, BACKUP_STORE
            0, EMPTY,    EMPTY,     SILENT,   ONE,     NO_ANSWER
            0, EMPTY,    EMPTY,     RUNNING,  ONE,     NO_QUORUM
            0, EMPTY,    EMPTY,     STOPPED,  NONE,    NO_QUORUM
            0, EMPTY,    EMPTY,     UNUSABLE, ONE,     UNUSABLE_DATA
            0, EMPTY,    EMPTY,     UNKNOWN,  NONE,    UNUSABLE_DATA
            0, UNUSABLE, EMPTY,     EMPTY,    ONE,     UNUSABLE_DATA
            0, EMPTY,    DISSENTER, EMPTY,    NONE,    CONFIGURATION
            0, EMPTY,    LEADER,    SILENT,   UNKNOWN, JOINING
            0, EMPTY,    INVITER,   SILENT,   UNKNOWN, Join
            0, UNUSABLE, INVITER,   RUNNING,  NONE,    Join
            0, EMPTY,    INVITER,   RIVAL,    NONE,    SEVERAL_CLUSTERS
            """)
    void decides(int self, String first, String second, String third, Backups.Histories store, String expected) {
        List<String> kinds = List.of(first, second, third);
        Map<List<String>, ManagedStatus> answers = new LinkedHashMap<>();
        for (int i = 0; i < 3; i++) {
            if (i != self && !kinds.get(i).equals("SILENT")) {
                answers.put(WANTED.get(i).getPeerUrlsList(), status(i, kinds.get(i)));
            }
        }
        StartPolicy.Action action = new StartPolicy(
                        status(self, kinds.get(self)),
                        CANDIDATE,
                        "",
                        new ClusterGoal(WANTED, true, true, null, null),
                        new Survey(answers, Map.of()),
                        true,
                        () -> new Backups.Listing(store, "", Set.of()))
                .decide();
        assertThat(
                        action instanceof StartPolicy.Wait wait
                                ? wait.waiting().reason().name()
                                : action.getClass().getSimpleName())
                .isEqualTo(expected);
    }

    private static ManagedStatus status(int number, String kind) {
        ManagedStatus.Builder status =
                ManagedStatus.newBuilder().setName(WANTED.get(number).getName()).addAllWanted(WANTED);
        switch (kind) {
            case "LEADER" -> status.setState(State.RUNNING).setLeader(true);
            case "RIVAL" -> status.setState(State.RUNNING).setLeader(true).setClusterId(2);
            case "INVITER" ->
                status.setState(State.RUNNING)
                        .setLeader(true)
                        .addMembersBuilder()
                        .setId(CANDIDATE);
            case "DISSENTER" -> status.setState(State.EMPTY).removeWanted(0);
            default -> status.setState(State.valueOf(kind));
        }
        return status.build();
    }
}

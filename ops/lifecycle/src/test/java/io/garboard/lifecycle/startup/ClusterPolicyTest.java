package io.garboard.lifecycle.startup;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.core.peer.wire.ManagedStatus.State;
import io.garboard.lifecycle.selfmanaged.Backups;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The manual's table. A member is a state, or LEADER, INVITER, RIVAL (another cluster's leader), FORCED, DISSENTER or SILENT. */
class ClusterPolicyTest {

    private boolean prepared;

    private static final long CANDIDATE = 99;
    private static final List<ManagedMember> WANTED = Stream.of("m1", "m2", "m3")
            .map(name -> ClusterGoal.member(name, List.of("https://" + name)))
            .toList();

    @ParameterizedTest
    @CsvSource(textBlock = """
            0, STOPPED,  SILENT,    SILENT,   UNKNOWN, Start
            0, EMPTY,    EMPTY,     EMPTY,    NONE,    BootstrapCluster
            0, EMPTY,    EMPTY,     EMPTY,    ONE,     Restore
            1, EMPTY,    EMPTY,     EMPTY,    NONE,    FORMING
            1, EMPTY,    EMPTY,     EMPTY,    ONE,     FORMING
            0, EMPTY,    EMPTY,     EMPTY,    IN_USE,  BACKUP_STORE
            0, EMPTY,    EMPTY,     EMPTY,    SEVERAL, SEVERAL_HISTORIES
            0, EMPTY,    EMPTY,     EMPTY,    UNKNOWN, BACKUP_STORE
            0, EMPTY,    EMPTY,     SILENT,   ONE,     NO_ANSWER
            0, EMPTY,    EMPTY,     RUNNING,  ONE,     NO_QUORUM
            0, EMPTY,    EMPTY,     STOPPED,  NONE,    NO_QUORUM
            0, EMPTY,    EMPTY,     UNUSABLE, ONE,     UNUSABLE_DATA
            0, EMPTY,    EMPTY,     UNKNOWN,  NONE,    UNUSABLE_DATA
            0, UNUSABLE, EMPTY,     EMPTY,    ONE,     UNUSABLE_DATA
            0, EMPTY,    LISTED,    LISTED,   ONE,     Restore
            0, EMPTY,    LISTED,    LISTING,  NONE,    FORMING
            0, EMPTY,    LISTED,    NEWER,    NONE,    BACKUP_STORE
            0, EMPTY,    NEWER,     LISTED,   ONE,     BACKUP_STORE
            0, EMPTY,    BLIND,     LISTED,   ONE,     BACKUP_STORE
            0, EMPTY,    DISSENTER, EMPTY,    NONE,    CONFIGURATION
            0, EMPTY,    LEADER,    SILENT,   UNKNOWN, JOINING
            0, EMPTY,    INVITER,   SILENT,   UNKNOWN, Join
            0, UNUSABLE, INVITER,   RUNNING,  NONE,    Join
            0, EMPTY,    INVITER,   RIVAL,    NONE,    SEVERAL_CLUSTERS
            0, EMPTY,    INVITER,   FORCED,   NONE,    SEVERAL_CLUSTERS
            """)
    void decides(int self, String first, String second, String third, Backups.Lineages store, String expected) {
        List<String> kinds = List.of(first, second, third);
        Map<List<String>, ManagedStatus> answers = new LinkedHashMap<>();
        for (int i = 0; i < 3; i++) {
            if (i != self && !kinds.get(i).equals("SILENT")) {
                answers.put(WANTED.get(i).getPeerUrlsList(), status(i, kinds.get(i)));
            }
        }
        ClusterGoal goal = new ClusterGoal(WANTED, true, true, null, null);

        assertThat(decide(status(self, kinds.get(self)), goal, answers, true, store))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "SILENT, true, false, ForceNewCluster",
        "STOPPED, true, false, Start",
        "RUNNING, true, false, Start",
        "STOPPED, true, true, ForceNewCluster",
        "RUNNING, true, true, CONTINUE_FROM",
        "LEADER, true, true, NoteDecision",
        "SILENT, false, false, CONTINUE_FROM"
    })
    void aSurvivorContinuesOnlyWithoutAQuorumAndOnceNoOtherMemberRuns(
            String other, boolean quiet, boolean leaderless, String expected) {
        Map<List<String>, ManagedStatus> answers =
                other.equals("SILENT") ? Map.of() : Map.of(WANTED.get(1).getPeerUrlsList(), status(1, other));
        ClusterGoal.ContinueFrom setting = new ClusterGoal.ContinueFrom("a", "m1");
        ClusterGoal goal = new ClusterGoal(WANTED, true, true, null, setting);
        ManagedStatus own = status(0, "STOPPED").toBuilder()
                .addAllDecisions(leaderless ? List.of(setting.leaderless().marker()) : List.of())
                .build();

        assertThat(decide(own, goal, answers, quiet, Backups.Lineages.NONE)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "FOLLOWER, false, Start",
        "FOLLOWER, true, Obsolete",
        "STOPPED, false, Obsolete",
        "EMPTY, false, Obsolete"
    })
    void aForcedMemberDoesNotOverruleAQuorumInARollingRestart(String other, boolean leaderless, String expected) {
        ClusterGoal.ContinueFrom setting = new ClusterGoal.ContinueFrom("a", "m3");
        Map<List<String>, ManagedStatus> answers = Map.of(
                WANTED.get(1).getPeerUrlsList(), status(1, other),
                WANTED.get(2).getPeerUrlsList(),
                        status(2, "FORCED").toBuilder()
                                .addDecisions(setting.decision().marker())
                                .build());
        ManagedStatus own = status(0, "STOPPED").toBuilder()
                .addAllDecisions(leaderless ? List.of(setting.leaderless().marker()) : List.of())
                .build();
        ClusterGoal goal = new ClusterGoal(WANTED, true, true, null, setting);

        assertThat(decide(own, goal, answers, false, Backups.Lineages.NONE)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"UNKNOWN, false, Start", "ONE, false, Start", "UNKNOWN, true, BACKUP_STORE", "ONE, true, RESTORE"})
    void aMemberWaitsOnlyForARestoreThatItIsPreparedFor(Backups.Lineages store, boolean isPrepared, String expected) {
        prepared = isPrepared;
        ClusterGoal.Restore setting = new ClusterGoal.Restore("a", null, 0, "");
        ManagedStatus own = status(0, "STOPPED");
        ClusterGoal goal = new ClusterGoal(WANTED, true, true, setting, null);

        assertThat(decide(own, goal, Map.of(), true, store)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            2, EMPTY,    EMPTY,    STOPPED,  true,  false, ForceNewCluster
            2, EMPTY,    EMPTY,    STOPPED,  false, false, CONTINUE_FROM
            2, EMPTY,    SILENT,   STOPPED,  true,  false, CONTINUE_FROM
            1, UNUSABLE, STOPPED,  SILENT,   true,  false, ForceNewCluster
            1, SILENT,   STOPPED,  EMPTY,    true,  false, CONTINUE_FROM
            0, EMPTY,    EMPTY,    STOPPED,  true,  false, NO_QUORUM
            0, UNUSABLE, EMPTY,    UNUSABLE, true,  false, BootstrapCluster
            0, UNUSABLE, EMPTY,    UNUSABLE, false, false, UNUSABLE_DATA
            0, EMPTY,    EMPTY,    UNUSABLE, true,  true,  UNUSABLE_DATA
            0, UNUSABLE, SILENT,   UNUSABLE, true,  false, NO_ANSWER
            """)
    void disposableDataContinuesFromTheFirstMemberThatMayHaveAny(
            int self, String first, String second, String third, boolean any, boolean used, String expected) {
        ClusterGoal.ContinueFrom setting = new ClusterGoal.ContinueFrom(any ? "disposable-a" : "a", "m1");
        List<String> kinds = List.of(first, second, third);
        Map<List<String>, ManagedStatus> answers = new LinkedHashMap<>();
        for (int i = 0; i < 3; i++) {
            if (i != self && !kinds.get(i).equals("SILENT")) {
                answers.put(
                        WANTED.get(i).getPeerUrlsList(),
                        status(i, kinds.get(i)).toBuilder()
                                .addAllDecisions(
                                        used ? List.of(setting.decision().marker()) : List.of())
                                .build());
            }
        }
        ClusterGoal goal = new ClusterGoal(WANTED, true, true, null, setting);

        assertThat(decide(status(self, kinds.get(self)), goal, answers, true, Backups.Lineages.NONE))
                .isEqualTo(expected);
    }

    /** An empty store has no files for any setting. */
    @ParameterizedTest
    @CsvSource({"STOPPED, false, Reject", "STOPPED, true, Start", "EMPTY, false, RESTORE", "UNUSABLE, false, RESTORE"})
    void anImpossibleRestoreKeepsNoMemberWithDataFromStarting(String state, boolean rejected, String expected) {
        ClusterGoal.Restore setting = new ClusterGoal.Restore("a", null, 7, "");
        ManagedStatus own = status(0, state).toBuilder()
                .addAllDecisions(rejected ? List.of(setting.rejection().marker()) : List.of())
                .build();

        assertThat(decide(
                        own, new ClusterGoal(WANTED, true, true, setting, null), Map.of(), true, Backups.Lineages.NONE))
                .isEqualTo(expected);
    }

    /** UNWANTED tells the others that it has left, while its data could still form the old cluster. */
    @ParameterizedTest
    @CsvSource({"STOPPED, RESTORE", "EMPTY, UNWANTED"})
    void aMemberWithDataHasNotLeftUntilTheRestoreIsDone(String state, String expected) {
        List<ManagedMember> wanted = WANTED.subList(0, 1);
        ClusterGoal.Restore setting = new ClusterGoal.Restore("a", null, 0, "");
        ManagedStatus own =
                status(2, state).toBuilder().clearWanted().addAllWanted(wanted).build();
        prepared = true;
        ClusterGoal goal = new ClusterGoal(wanted, true, true, setting, null);

        assertThat(decide(own, goal, Map.of(), true, Backups.Lineages.ONE)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"FOLLOWER, false, true", "FOLLOWER, true, false", "EMPTY, false, true", "EMPTY, true, false"})
    void noLastResortIsOfferedWhileAHandshakeFails(String second, boolean tlsFailed, boolean offered) {
        Survey survey = new Survey(Map.of(WANTED.get(1).getPeerUrlsList(), status(1, second)), Map.of(), tlsFailed);
        Peers peers = new Peers(
                survey,
                CANDIDATE,
                true,
                false,
                new Backups.Listing(Backups.Lineages.NONE, "", Set.of(), ""),
                false,
                null);
        ClusterGoal goal = new ClusterGoal(WANTED, true, true, null, null);

        Step step = new ClusterPolicy(status(0, "EMPTY"), "", true, false, goal, peers).decide();

        String text = ((Step.Wait) step).waiting().text();
        assertThat(text).contains("run garboard status on them first");
        assertThat(text.contains("Only if")).as(text).isEqualTo(offered);
    }

    private String decide(
            ManagedStatus own,
            ClusterGoal goal,
            Map<List<String>, ManagedStatus> answers,
            boolean quiet,
            Backups.Lineages store) {
        Backups.Listing listing =
                new Backups.Listing(store, "", Set.of(), store == Backups.Lineages.NONE ? "no files" : "");
        Peers peers = new Peers(new Survey(answers, Map.of()), CANDIDATE, quiet, false, listing, prepared, null);
        Step step = new ClusterPolicy(own, "", true, false, goal, peers).decide();
        return step instanceof Step.Wait wait
                ? wait.waiting().reason().name()
                : step.getClass().getSimpleName();
    }

    @Test
    void etcdsDataIsNoReasonToRestore() {
        Survey survey = new Survey(
                Map.of(
                        WANTED.get(1).getPeerUrlsList(), status(1, "ETCD"),
                        WANTED.get(2).getPeerUrlsList(), status(2, "ETCD")),
                Map.of());
        Peers peers = new Peers(survey, CANDIDATE, true, false, Backups.Listing.EMPTY, false, null);
        ClusterGoal goal = new ClusterGoal(WANTED, true, true, null, null);

        Step step = new ClusterPolicy(status(0, "EMPTY"), "", true, false, goal, peers).decide();

        assertThat(((Step.Wait) step).waiting().text())
                .isEqualTo("[m2, m3] have etcd's data, and have not imported it yet");
    }

    private static ManagedStatus status(int number, String kind) {
        ManagedStatus.Builder status =
                ManagedStatus.newBuilder().setName(WANTED.get(number).getName()).addAllWanted(WANTED);
        switch (kind) {
            case "LEADER" -> status.setState(State.RUNNING).setLeader(true).addMembersBuilder();
            case "LISTING" -> status.setState(State.EMPTY).getBackupsBuilder();
            case "LISTED" -> status.setState(State.EMPTY).getBackupsBuilder().setListed(true);
            case "NEWER" ->
                status.setState(State.EMPTY).getBackupsBuilder().setListed(true).setRevision(9);
            case "BLIND" -> status.setState(State.EMPTY).getBackupsBuilder().setError("no such directory");
            case "FOLLOWER" -> status.setState(State.RUNNING).addMembersBuilder();
            case "FORCED" ->
                status.setState(State.RUNNING)
                        .setLeader(true)
                        .setMemberId(3)
                        .addMembersBuilder()
                        .setId(3);
            case "RIVAL" -> status.setState(State.RUNNING).setLeader(true).setClusterId(2);
            case "INVITER" ->
                status.setState(State.RUNNING)
                        .setLeader(true)
                        .addMembers(ManagedMember.getDefaultInstance())
                        .addMembersBuilder()
                        .setId(CANDIDATE);
            case "DISSENTER" -> status.setState(State.EMPTY).removeWanted(0);
            default -> status.setState(State.valueOf(kind));
        }
        return status.build();
    }
}

package io.garboard.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.selfmanaged.ClusterGoal;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sequences of faults and settings that the random simulation does not reach. */
class ManagedScenariosTest {

    private static final long SECOND = 1_000_000_000L;

    private ManagedSimulation simulation;
    private List<ManagedMachine> members;

    private void onThreeMembers(boolean followsFile, Runnable script) {
        simulation = LongStream.range(1, 100)
                .mapToObj(seed -> new ManagedSimulation(seed, null))
                .filter(each -> each.size == 3 && each.followsFile == followsFile)
                .findFirst()
                .orElseThrow();
        members = simulation.machines.subList(0, 3);
        simulation.runScript(script);
    }

    private void rollOut(ClusterGoal.Restore restore, ClusterGoal.ContinueFrom continueFrom) {
        for (ManagedMachine machine : members) {
            simulation.configure(machine, goal -> new ClusterGoal(goal.members(), true, true, restore, continueFrom));
            simulation.runFor(20 * SECOND);
        }
    }

    private void assertWritesGoOn() {
        int before = simulation.checks.current.keys.size();
        simulation.runFor(30 * SECOND);
        assertThat(simulation.checks.current.keys.size())
                .as("acknowledged writes")
                .isGreaterThan(before);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMajorityElectsALeaderWhenItsPartitionHealsDespiteContinueFrom(boolean followsFile) {
        onThreeMembers(followsFile, () -> {
            ManagedMachine named = members.get(1);
            named.off = true;
            simulation.died(named, false, "is switched off");
            assertWritesGoOn();
            simulation.cuts.add(ManagedSimulation.link(members.get(0), members.get(2)));
            simulation.runFor(5 * SECOND);
            rollOut(null, new ClusterGoal.ContinueFrom("mistake-1", named.name));

            simulation.cuts.clear();

            assertWritesGoOn();
            named.off = false;
            simulation.start(named);
        });
        assertThat(members).allMatch(machine -> machine.copies().isEmpty());
    }

    @Test
    void aMemberThatCannotReadTheBackupsDoesNotHoldUpAMajorityThatHasStopped() {
        onThreeMembers(false, () -> {
            simulation.store.backUp(simulation.checks.current.id, simulation.checks.current.keys);
            simulation.store.unreadableFor = List.of(members.get(2));

            rollOut(new ClusterGoal.Restore("a", null, 0, ""), null);

            assertThat(simulation.counts).containsEntry("restores by setting", 1);
        });
    }

    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, false", "true, true"})
    void aClusterServesUntilItsRestoreCanWork(boolean followsFile, boolean isListed) {
        onThreeMembers(followsFile, () -> {
            simulation.store.backUp(simulation.checks.current.id, simulation.checks.current.keys);
            simulation.store.failing = !isListed;
            simulation.store.unreadableFor = members;

            rollOut(new ClusterGoal.Restore("a", null, 0, ""), null);

            assertWritesGoOn();
            simulation.store.failing = false;
            simulation.store.unreadableFor = List.of();
        });
        assertThat(simulation.counts).containsEntry("restores by setting", 1);
    }
}

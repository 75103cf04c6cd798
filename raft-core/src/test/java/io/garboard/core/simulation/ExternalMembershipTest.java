package io.garboard.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.core.selfmanaged.ClusterGoal;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Three members whose flags name only themselves, as kubeadm leaves them. Replay a failure with {@code -Dseed=N}. */
class ExternalMembershipTest {

    private static final long SECOND = 1_000_000_000L;

    private ManagedSimulation simulation;
    private List<ManagedMachine> members;

    static LongStream seeds() {
        Long only = Long.getLong("seed");
        return only == null ? LongStream.rangeClosed(1, Long.getLong("seeds", 8)) : LongStream.of(only);
    }

    private void run(long seed, Runnable script) {
        simulation = LongStream.range(100 * seed, 100 * seed + 100)
                .mapToObj(each -> new ManagedSimulation(each, null))
                .filter(each -> each.size == 3 && each.followsFile)
                .findFirst()
                .orElseThrow();
        members = simulation.machines.subList(0, 3);
        simulation.runScript(() -> {
            members.forEach(machine -> configure(machine, false));
            simulation.runFor(60 * SECOND);
            script.run();
        });
    }

    private void configure(ManagedMachine machine, boolean listed) {
        List<ManagedMember> list =
                listed ? simulation.members(3) : List.of(ClusterGoal.member(machine.name, machine.urls));
        simulation.configure(
                machine,
                goal -> new ClusterGoal(list, true, true, null, null, new ClusterGoal.External(listed, List.of())));
    }

    private void loseDisk(ManagedMachine machine) {
        simulation.died(machine, true, "loses its disk");
        simulation.lastCopies.destroy(machine::wipe);
    }

    @ParameterizedTest(name = "-Dseed={0}")
    @MethodSource("seeds")
    void aLostDiskIsReplacedWhoeverIsKilledMeanwhile(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        run(seed, () -> {
            ManagedMachine lost = members.get(random.nextInt(3));
            loseDisk(lost);
            simulation.start(lost);
            simulation.runFor(2 * SECOND);
            for (int kills = 0; kills < 6; kills++) {
                simulation.runFor(random.nextLong(4 * SECOND));
                simulation.died(members.get(random.nextInt(3)), random.nextBoolean(), "is killed");
            }
        });
        assertThat(simulation.counts).containsEntry("foundings", 1).containsKey("voters removed");
    }

    @Test
    void aMemberThatRestartsBetweenItsRemovalAndItsAdditionStillAsks() {
        run(1, () -> {
            ManagedMachine lost = members.get(0);
            loseDisk(lost);
            long deadline = simulation.schedule.nowNanos() + 60 * SECOND;
            while (members.get(1).life.member.membership().members().size() == 3) {
                assertThat(simulation.schedule.step(deadline)).isTrue();
            }
            lost.off = true;
            simulation.died(lost, true, "is switched off");
            simulation.runFor(120 * SECOND);
            lost.off = false;
            simulation.start(lost);
        });
        assertThat(simulation.counts).containsEntry("foundings", 1);
    }

    @Test
    void afterAllDisksAreLostOneClusterIsRestoredOnceAListNamesThem() {
        run(1, () -> {
            simulation.store.backUp(simulation.checks.current.id, simulation.checks.current.keys);
            members.forEach(this::loseDisk);
            simulation.runFor(600 * SECOND);
            assertThat(simulation.counts).doesNotContainKey("automatic restores");
            assertThat(members)
                    .allMatch(machine -> machine.life.waiting().text().contains("--cluster-file"));
            members.forEach(machine -> configure(machine, true));
        });
        assertThat(simulation.counts).containsEntry("automatic restores", 1).containsEntry("foundings", 1);
    }
}

package io.garboard.simulation;

import static io.garboard.simulation.Violation.require;

import io.garboard.core.node.Leadership;
import java.util.List;
import java.util.SplittableRandom;

/** Every disk hangs for a while, one shortly after the other. No member may lose its leader or send its watchers away. */
final class SharedStall {
    private static final long SECOND = 1_000_000_000L;
    private static final long STEP_NANOS = SECOND / 20;

    private SharedStall() {}

    static void live(Simulation simulation, SplittableRandom random) {
        List<MemberLife> lives =
                simulation.voters().stream().map(simulation::lifeOf).toList();
        // An election or a snapshot that is under way needs the disks.
        long term = lives.get(0).node().node().leadership().term();
        long committed = simulation.truth.lastCommitted();
        simulation.runFor(2 * SECOND);
        if (!simulation.voters().stream().map(simulation::lifeOf).toList().equals(lives)
                || !lives.stream()
                        .allMatch(life ->
                                isSettled(life, term) && life.node().node().appliedIndex() > committed)) {
            return;
        }
        long endNanos = simulation.schedule.nowNanos() + random.nextLong(4 * SECOND, 12 * SECOND);
        for (long id : simulation.voters()) {
            simulation.schedule.after(random.nextLong(SECOND / 10), () -> {
                simulation.trace.add(id, "FAULT", "the shared disk stalls");
                simulation.member(id).disk.hang(() -> endNanos - simulation.schedule.nowNanos());
            });
        }
        boolean blocked = false;
        while (simulation.schedule.nowNanos() + STEP_NANOS < endNanos) {
            simulation.runFor(STEP_NANOS);
            // A documented limit: the raft loop itself fsyncs a new WAL segment, and segments are tiny here.
            blocked |= lives.stream().anyMatch(life -> life.raftBusyUntilNanos >= endNanos);
            for (MemberLife life : lives) {
                require(
                        blocked || isSettled(life, term),
                        "a stall of all disks would end watches: "
                                + life.node().node().status());
            }
        }
        simulation.runFor(2 * SECOND);
    }

    private static boolean isSettled(MemberLife life, long term) {
        Leadership leadership = life.node().node().leadership();
        return leadership.term() == term
                && leadership.leaderId() != 0
                && !life.node().node().fallsBehind();
    }
}

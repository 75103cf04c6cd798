package io.garboard.core.simulation;

import static io.garboard.core.simulation.Violation.require;

import io.garboard.core.raft.LeadershipMove;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;

/**
 * Something that stays broken, on one member or one link, while everything else works: the cluster must go on. What the
 * other faults leave behind has come to rest before.
 */
final class LastingFault {

    private static final long SECOND = 1_000_000_000L;

    /** Elections, one after the other if need be, and clients that find out whom not to ask. */
    private static final long GRACE_NANOS = 8 * SECOND;

    private static final long WATCHED_NANOS = 10 * SECOND;

    private final Simulation simulation;
    private final SplittableRandom random;
    private final SimulatedMember sick;

    /** The other end of a broken link. */
    private final long other;

    private final long healthy;
    private int movesMax = 1;

    private LastingFault(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
        this.sick = simulation.member(random.nextBoolean() ? simulation.leader(random) : simulation.anyMember(random));
        List<Long> rest = new ArrayList<>(simulation.voters());
        rest.remove(Long.valueOf(sick.id));
        this.other = rest.remove(random.nextInt(rest.size()));
        this.healthy = rest.get(random.nextInt(rest.size()));
    }

    /** Breaks something, watches clients for a while, and leaves the mending to others. */
    static void live(Simulation simulation, SplittableRandom random) {
        LastingFault fault = new LastingFault(simulation, random);
        RenewedLease lease = new RenewedLease(simulation, fault.healthy);
        lease.start();
        simulation.runFor(SECOND / 2);
        long movesBefore = fault.moves();
        String kind = fault.begin();
        simulation.trace.add(fault.sick.id, "FAULT", "for good: " + kind);
        simulation.runFor(GRACE_NANOS);
        int before = simulation.history.writes;
        boolean goesOn = simulation.runUntil(() -> simulation.history.writes > before, WATCHED_NANOS);
        require(
                goesOn,
                "no write was answered in " + WATCHED_NANOS / SECOND + " s while one thing was broken: "
                        + fault.sick.name() + " " + kind);
        lease.stop();
        require(
                fault.moves() - movesBefore <= fault.movesMax,
                "the leadership flaps: " + fault.sick.name() + " " + kind);
        simulation.lastingFaults++;
    }

    private long moves() {
        return simulation.memberIds().stream()
                .map(simulation::lifeOf)
                .filter(Objects::nonNull)
                .mapToLong(life -> life.moves(LeadershipMove.SLOW_DISK) + life.moves(LeadershipMove.BROKEN_LINK))
                .sum();
    }

    private String begin() {
        List<Long> others =
                simulation.memberIds().stream().filter(id -> id != sick.id).toList();
        switch (random.nextInt(13)) {
            case 0 -> {
                sick.off = true;
                simulation.died(sick, true, "the machine stops");
                return "is off";
            }
            case 1 -> {
                sick.site.setRefusing(true);
                return "its engine is full";
            }
            case 2 -> {
                sick.disk.setFailing(true);
                return "its disk fails";
            }
            case 3 -> {
                sick.disk.setFull(true);
                return "the disk of its log is full";
            }
            case 4 -> {
                sick.disk.setForceNanos(400_000_000);
                return "forces take 400 ms";
            }
            case 5 -> {
                sick.pausedUntilNanos = simulation.schedule.nowNanos() + GRACE_NANOS + WATCHED_NANOS;
                return "stands still";
            }
            case 6 -> {
                others.forEach(other -> simulation.network.cut(sick.id, other));
                return "is not heard";
            }
            case 7 -> {
                others.forEach(other -> simulation.network.cut(other, sick.id));
                return "hears nobody";
            }
            case 8 -> {
                long endNanos = simulation.schedule.nowNanos() + GRACE_NANOS + WATCHED_NANOS;
                sick.disk.hang(() -> endNanos - simulation.schedule.nowNanos());
                return "its fsync hangs";
            }
            case 9 -> {
                movesMax = 0;
                simulation.memberIds().forEach(id -> simulation.member(id).disk.setForceNanos(300_000_000));
                return "has a slow disk, as all others do";
            }
            case 10, 11 -> {
                simulation.network.cut(sick.id, other);
                simulation.network.cut(other, sick.id);
                return "is cut off from m" + Long.toHexString(other);
            }
            default -> {
                simulation.network.cut(sick.id, other);
                return "is not heard by m" + Long.toHexString(other);
            }
        }
    }
}

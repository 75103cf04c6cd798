package io.garboard.simulation;

import static io.garboard.simulation.Violation.require;

import io.garboard.core.raft.LeadershipMove;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * One or two things that stay broken, on a member or a link, while everything else works: the leadership must settle, and the
 * cluster must go on if a majority is left. What the other faults leave behind has come to rest before.
 */
final class LastingFault {

    private static final long SECOND = 1_000_000_000L;

    /** Elections, one after the other if need be, and clients that find out whom not to ask. For each fault. */
    private static final long GRACE_NANOS = 8 * SECOND;

    private static final long WATCHED_NANOS = 10 * SECOND;

    /** Longer than a member waits before it gives up the leadership a second time. */
    private static final long SETTLED_NANOS = 40 * SECOND;

    private enum Kind {
        OFF,
        ENGINE_FULL,
        DISK_FAILS,
        WAL_FULL,
        SLOW_DISK,
        PAUSED,
        NOT_HEARD,
        DEAF,
        HUNG_FSYNC,
        ALL_DISKS_SLOW,
        LINK_CUT,
        LINK_CUT_ONE_WAY;

        boolean isLink() {
            return this == LINK_CUT || this == LINK_CUT_ONE_WAY;
        }

        /** Whether the member can no longer acknowledge entries. */
        boolean disables() {
            return !isLink() && this != ENGINE_FULL && this != SLOW_DISK && this != ALL_DISKS_SLOW;
        }
    }

    /** The leadership moves for these, so they are drawn more often. */
    private static final List<Kind> MOVERS = List.of(Kind.SLOW_DISK, Kind.LINK_CUT, Kind.HUNG_FSYNC);

    /** @param other the other end of a broken link */
    private record Fault(Kind kind, long member, long other) {

        @Override
        public String toString() {
            return Invariants.name(member) + " " + kind + (kind.isLink() ? " " + Invariants.name(other) : "");
        }
    }

    private final Simulation simulation;
    private final SplittableRandom random;
    private final List<Long> voters;
    private final List<Fault> faults = new ArrayList<>();

    private LastingFault(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
        this.voters = simulation.voters();
    }

    private void drawFaults() {
        long sick = random.nextBoolean() ? simulation.leader(random) : simulation.anyMember(random);
        long second = voterOtherThan(sick);
        int mix = random.nextInt(10);
        if (mix == 0) {
            // These two pull the leadership in opposite directions.
            long third = voters.stream()
                    .filter(id -> id != sick && id != second)
                    .findFirst()
                    .orElseThrow();
            faults.add(new Fault(Kind.SLOW_DISK, sick, sick));
            faults.add(new Fault(Kind.LINK_CUT, second, third));
        } else {
            faults.add(draw(sick));
            if (mix < 5) {
                faults.add(draw(second));
            }
        }
    }

    private Fault draw(long member) {
        List<Kind> kinds = random.nextInt(3) == 0 ? MOVERS : List.of(Kind.values());
        return new Fault(kinds.get(random.nextInt(kinds.size())), member, voterOtherThan(member));
    }

    private long voterOtherThan(long member) {
        List<Long> others = voters.stream().filter(id -> id != member).toList();
        return others.get(random.nextInt(others.size()));
    }

    /** Breaks something, watches clients for a while, and leaves the mending to others. */
    static void live(Simulation simulation, SplittableRandom random) {
        LastingFault lasting = new LastingFault(simulation, random);
        lasting.drawFaults();
        lasting.live();
        simulation.lastingFaults++;
    }

    /** Cuts the leader's link to one follower, and hangs the fsync of another. */
    static void liveWithACutLinkAndAHungFsync(Simulation simulation, SplittableRandom random) {
        LastingFault lasting = new LastingFault(simulation, random);
        long leader = simulation.leader(random);
        List<Long> followers =
                lasting.voters.stream().filter(id -> id != leader).toList();
        lasting.faults.add(new Fault(Kind.LINK_CUT, leader, followers.get(0)));
        lasting.faults.add(new Fault(Kind.HUNG_FSYNC, followers.get(1), followers.get(1)));
        lasting.live();
    }

    private void live() {
        List<RenewedLease> leases = unaffected().stream()
                .limit(1)
                .map(id -> new RenewedLease(simulation, id))
                .toList();
        leases.forEach(RenewedLease::start);
        simulation.runFor(SECOND / 2);
        long movesBefore = moves();
        for (Fault fault : faults) {
            simulation.trace.add(fault.member(), "FAULT", "for good: " + fault);
            begin(fault);
        }
        simulation.runFor(faults.size() * GRACE_NANOS);
        if (hasMajority()) {
            int before = simulation.history.writes;
            require(
                    simulation.runUntil(() -> simulation.history.writes > before, WATCHED_NANOS),
                    "no write was answered in " + WATCHED_NANOS / SECOND + " s with a majority left: " + faults);
        }
        if (faults.size() == 1 && faults.get(0).kind() == Kind.HUNG_FSYNC) {
            checkHungMember(faults.get(0).member());
        }
        if (faults.size() > 1 && faults.stream().noneMatch(fault -> fault.kind().disables())) {
            simulation.runFor(SETTLED_NANOS);
        }
        leases.forEach(RenewedLease::stop);
        long movesMax = faults.stream()
                .filter(fault -> fault.kind() != Kind.ALL_DISKS_SLOW)
                .count();
        require(moves() - movesBefore <= movesMax, "the leadership flaps: " + faults);
    }

    private void checkHungMember(long id) {
        MemberLife life = simulation.lifeOf(id);
        if (life != null && life.node().node().isWalStalled()) {
            require(life.node().node().fallsBehind(), "the only member with a hung disk keeps its watchers: " + faults);
        }
    }

    private List<Long> unaffected() {
        Set<Long> affected = new HashSet<>();
        for (Fault fault : faults) {
            affected.add(fault.member());
            affected.add(fault.kind().isLink() ? fault.other() : fault.member());
        }
        return voters.stream().filter(id -> !affected.contains(id)).toList();
    }

    /** Whether some voter can lead, and reaches a majority that can acknowledge entries. */
    private boolean hasMajority() {
        List<Long> able = voters.stream()
                .filter(id -> faults.stream()
                        .noneMatch(fault -> fault.member() == id && fault.kind().disables()))
                .filter(id -> !((hasFullBackend(id) || isSnapshotSenderFull()) && needsSnapshot(id)))
                .toList();
        return able.stream()
                .filter(id -> !hasFullBackend(id))
                .anyMatch(leader -> able.stream()
                                .filter(id -> connected(leader, id) && !withholdsVote(id, leader))
                                .count()
                        > voters.size() / 2);
    }

    /**
     * Raft elects nobody over a voter with a longer log. Among three voters that one could win instead; among more, a broken link
     * may keep it from a majority.
     */
    private boolean withholdsVote(long voter, long candidate) {
        MemberLife asked = simulation.lifeOf(voter);
        MemberLife asking = simulation.lifeOf(candidate);
        return voters.size() > 3
                && asked != null
                && asking != null
                && asked.node().node().leadership().leaderId() == 0
                && asking.node()
                        .node()
                        .position()
                        .logEnd()
                        .isBefore(asked.node().node().position().logEnd());
    }

    private boolean hasFullBackend(long id) {
        return faults.stream().anyMatch(fault -> fault.member() == id && fault.kind() == Kind.ENGINE_FULL);
    }

    /** A leader without room for a snapshot keeps leading. That is a documented limit. */
    private boolean isSnapshotSenderFull() {
        return faults.stream()
                .filter(fault -> fault.kind() == Kind.WAL_FULL)
                .map(fault -> simulation.lifeOf(fault.member()))
                .anyMatch(
                        life -> life != null && life.node().node().leadership().isLeader());
    }

    private boolean needsSnapshot(long id) {
        MemberLife behind = simulation.lifeOf(id);
        return behind == null
                || voters.stream()
                        .map(simulation::lifeOf)
                        .anyMatch(other -> other != null
                                && other.node().log().firstIndex()
                                        > behind.node().log().lastIndex() + 1);
    }

    private boolean connected(long a, long b) {
        return !simulation.network.isCut(a, b) && !simulation.network.isCut(b, a);
    }

    private long moves() {
        long moves = simulation.moves.getOrDefault(LeadershipMove.SLOW_DISK, 0L)
                + simulation.moves.getOrDefault(LeadershipMove.BROKEN_LINK, 0L);
        for (long id : simulation.memberIds()) {
            MemberLife life = simulation.lifeOf(id);
            moves += life == null ? 0 : life.moves(LeadershipMove.SLOW_DISK) + life.moves(LeadershipMove.BROKEN_LINK);
        }
        return moves;
    }

    private void begin(Fault fault) {
        SimulatedMember sick = simulation.member(fault.member());
        List<Long> others =
                simulation.memberIds().stream().filter(id -> id != sick.id).toList();
        long endNanos = simulation.schedule.nowNanos() + faults.size() * GRACE_NANOS + WATCHED_NANOS;
        switch (fault.kind()) {
            case OFF -> {
                sick.off = true;
                simulation.died(sick, true, "the machine stops");
            }
            case ENGINE_FULL -> sick.site.setRefusing(true);
            case DISK_FAILS -> sick.disk.setFailing(true);
            case WAL_FULL -> sick.disk.setFull(true);
            case SLOW_DISK -> sick.disk.setForceNanos(400_000_000);
            case PAUSED -> sick.pausedUntilNanos = endNanos;
            case NOT_HEARD -> others.forEach(other -> simulation.network.cut(sick.id, other));
            case DEAF -> others.forEach(other -> simulation.network.cut(other, sick.id));
            case HUNG_FSYNC -> sick.disk.hang(() -> endNanos - simulation.schedule.nowNanos());
            case ALL_DISKS_SLOW ->
                simulation.memberIds().forEach(id -> simulation.member(id).disk.setForceNanos(300_000_000));
            case LINK_CUT -> {
                simulation.network.cut(sick.id, fault.other());
                simulation.network.cut(fault.other(), sick.id);
            }
            case LINK_CUT_ONE_WAY -> simulation.network.cut(sick.id, fault.other());
        }
    }
}

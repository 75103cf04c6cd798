package io.garboard.simulation;

import io.garboard.core.node.WitnessPort;
import io.garboard.core.raft.WitnessStanding;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Empties, rots or rolls back a disk of a pair that is not redundant: that of the member with the warrant, or that of
 * the other. No safety check is waived. The pair may only have to wait for good.
 */
final class DegradedDisks {

    private static final long POLL_NANOS = 100_000_000L;
    private static final int POLLS = 50;

    private enum Damage {
        EMPTIED,
        ROTTEN,
        ROLLED_BACK
    }

    private final Simulation simulation;
    private final SplittableRandom random;

    /** Of each member's last process. */
    private final Map<Long, WitnessPort> ports = new HashMap<>();

    int withAWarrant;
    int withAPromise;

    private boolean isPending;
    private BooleanSupplier mustWait = () -> false;

    DegradedDisks(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
    }

    void started(MemberLife life, WitnessPort port) {
        ports.put(life.memberId(), port);
    }

    /** One disk fault at a time. */
    boolean isPending() {
        return isPending;
    }

    /** Whether a damage has left no member that can know that it has every write. */
    boolean excusesWaiting() {
        return mustWait.getAsBoolean();
    }

    /** Call while the pair is whole, and then make one member fail. The damage comes once the other has a warrant. */
    void plan(Consumer<SimulatedMember> rot) {
        List<SimulatedMember> pair =
                simulation.voters().stream().map(simulation::member).toList();
        if (pair.size() != 2 || pair.stream().anyMatch(member -> member.mend != null)) {
            return;
        }
        Damage damage = Damage.values()[random.nextInt(Damage.values().length)];
        boolean ofHolder = random.nextBoolean();
        List<BooleanSupplier> rollbacks =
                pair.stream().map(simulation.rollbacks::ofWal).toList();
        isPending = true;
        poll(POLLS, () -> {
            for (int i = 0; i < 2; i++) {
                SimulatedMember victim = pair.get(i);
                SimulatedMember other = pair.get(1 - i);
                WitnessStanding standing = standing(victim);
                boolean isBehind = standing.hasPromised() || standing(other).hasWarrant();
                boolean isChosen = standing.hasWarrant() ? ofHolder : !ofHolder && isBehind;
                if (isChosen && random.nextInt(3) == 0 && strike(damage, victim, other, rot, rollbacks.get(i))) {
                    withAWarrant += standing.hasWarrant() ? 1 : 0;
                    withAPromise += standing.hasPromised() ? 1 : 0;
                    return true;
                }
            }
            return false;
        });
    }

    private void poll(int left, BooleanSupplier attempt) {
        simulation.schedule.after(POLL_NANOS, () -> {
            if (left == 0 || !simulation.faultsGoOn() || attempt.getAsBoolean()) {
                isPending = false;
            } else {
                poll(left - 1, attempt);
            }
        });
    }

    WitnessStanding standing(SimulatedMember member) {
        return ports.get(member.id).standing();
    }

    private boolean strike(
            Damage damage,
            SimulatedMember victim,
            SimulatedMember other,
            Consumer<SimulatedMember> rot,
            BooleanSupplier rollback) {
        boolean isHolder = standing(victim).hasWarrant();
        switch (damage) {
            case EMPTIED -> {
                boolean goesOn = !isHolder && standing(other).hasWarrant() && victim.life == null;
                simulation.trace.add(victim.id, "FAULT", "loses its disk");
                simulation.diskLost(victim);
                mustWait = () -> !goesOn;
            }
            case ROTTEN -> rot.accept(victim);
            case ROLLED_BACK -> {
                if ((isHolder && other.life != null) || !rollback.getAsBoolean()) {
                    return false;
                }
                mustWait = () -> victim.life == null
                        && (isHolder
                                || (!standing(other).hasWarrant()
                                        && (standing(other).hasPromised() || isNamedAlone(victim)))
                                || simulation.witness.bucket().newest().contains("UNTRIED"));
            }
        }
        return true;
    }

    /** A pair that has become whole without its store leaves the claim standing, and only the disks know better. */
    private boolean isNamedAlone(SimulatedMember member) {
        return simulation.witness.bucket().newest().contains(" ONE " + Long.toHexString(member.id) + " ");
    }
}

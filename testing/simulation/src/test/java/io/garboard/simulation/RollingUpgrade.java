package io.garboard.simulation;

import static io.garboard.simulation.Violation.require;

import com.google.protobuf.MessageLite;
import io.garboard.core.command.Command;
import io.garboard.core.membership.CommandFormat;
import io.garboard.core.node.StateMachine.CommittedEntry;
import io.garboard.core.raft.EntryType;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Brings the members to the next release, one after the other, in some runs: as if compactions were new in it. Whoever is
 * still of the old one must never have to carry out a compaction.
 */
final class RollingUpgrade {

    private static final int NEXT = CommandFormat.BASE + 1;
    private static final CommandFormat OLD = new CommandFormat(CommandFormat.BASE, RollingUpgrade::formatOf);
    private static final CommandFormat NEW = new CommandFormat(NEXT, RollingUpgrade::formatOf);

    private final Simulation simulation;
    private final SplittableRandom random;
    private final boolean takesPlace;
    private final Set<Long> upgraded = new HashSet<>();
    /** Whether all members have been upgraded, have agreed on it and have made use of it. */
    boolean isOver;

    RollingUpgrade(Simulation simulation, SplittableRandom random) {
        this.simulation = simulation;
        this.random = random;
        this.takesPlace = random.nextInt(4) == 0;
    }

    private static int formatOf(MessageLite entry) {
        return entry instanceof Command command && command.hasCompaction() ? NEXT : CommandFormat.BASE;
    }

    /** Goes on as long as there are faults, whenever all members are well. */
    void start() {
        if (takesPlace) {
            simulation.schedule.after(random.nextLong(500_000_000), () -> {
                if (simulation.faultsGoOn()) {
                    upgradeOne();
                    start();
                }
            });
        }
    }

    private void upgradeOne() {
        List<Long> old = simulation.memberIds().stream()
                .filter(id -> !upgraded.contains(id) && simulation.lifeOf(id) != null)
                .toList();
        if (!old.isEmpty() && simulation.isWhole()) {
            long id = old.get(random.nextInt(old.size()));
            upgraded.add(id);
            simulation.died(simulation.member(id), false, "is upgraded");
        }
    }

    /** A machine that is new runs the new release. */
    void joins(long memberId) {
        upgraded.add(memberId);
    }

    /** What a member that starts now can carry out. */
    CommandFormat commands(long memberId) {
        if (!takesPlace) {
            return CommandFormat.CURRENT;
        }
        return upgraded.contains(memberId) ? NEW : OLD;
    }

    /** A member is about to carry these out. */
    void check(long memberId, List<CommittedEntry> batch) {
        boolean old = !upgraded.contains(memberId);
        if (!takesPlace || (!old && isOver)) {
            return;
        }
        for (CommittedEntry entry : batch) {
            if (entry.type() == EntryType.NORMAL) {
                entry.forEachCommand((data, offset, length) -> {
                    boolean isNew = formatOf(decode(data, offset, length)) == NEXT;
                    require(
                            !old || !isNew,
                            () -> "m" + Long.toHexString(memberId) + " is to carry out what its release does not know");
                    isOver |= isNew;
                });
            }
        }
    }

    private static Command decode(byte[] data, int offset, int length) {
        try {
            return Command.parser().parseFrom(data, offset, length);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}

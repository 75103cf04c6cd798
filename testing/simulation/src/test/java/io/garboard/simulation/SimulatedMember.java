package io.garboard.simulation;

import io.garboard.core.datadir.DataDir;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** A machine and the member on it: what survives its process, and the process if there is one. */
final class SimulatedMember {

    final long id;
    final SplittableRandom random;
    final SimulatedDisk disk;
    final DataDir dir;
    final SimulatedSite site;
    final SimulatedClock clock;

    @Nullable
    MemberLife life;
    /** Its events wait until then. */
    long pausedUntilNanos;
    /** Whether its machine is not started again. */
    boolean off;
    /** Whether it has ever lost its disk. */
    boolean wiped;
    /** Whether it was told so while its disk could record that. */
    boolean mustStayOut;
    /** How often it has exited because it must not take part any more. */
    int exits;
    /** Whether its supervisor has given up. */
    boolean removed;
    /** Whether its disk has ever changed by itself. */
    boolean damaged;
    /** Whether its log is damaged, and how to mend it. */
    @Nullable
    Runnable mend;

    SimulatedMember(long id, SplittableRandom random, SimulatedClock clock) {
        this.id = id;
        this.random = random;
        this.clock = clock;
        this.disk = new SimulatedDisk(random.split());
        this.dir = DataDir.of(disk, MemberLife.DATA, MemberLife.WAL);
        this.site = new SimulatedSite(disk, dir);
    }

    String name() {
        return "m" + Long.toHexString(id);
    }

    /** Its disk is replaced by an empty one, while it does not run. */
    void wipe() {
        wiped = true;
        disk.wipe();
        site.wipe();
        mend = null;
    }

    /** The process ends; with {@code machine}, so does everything that was not forced. */
    void die(boolean machine) {
        if (life != null) {
            life.end();
            life = null;
        }
        site.failNextCommit(false);
        if (machine) {
            disk.crash();
            site.crash(random);
        } else {
            disk.kill();
        }
    }
}

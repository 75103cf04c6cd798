package io.garboard.core.simulation;

import static io.garboard.core.simulation.Violation.require;

import io.garboard.core.selfmanaged.ClusterGoal;
import io.garboard.core.selfmanaged.Volume;
import io.garboard.core.snapshot.EngineSlots;
import io.garboard.core.wal.MarkerFiles;
import io.garboard.core.wal.WalIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/** A machine of a self-managed cluster: its flags, its disk, and its process if there is one. */
final class ManagedMachine implements Volume {

    static final Path WAL = Path.of("/wal");
    static final Path SNAPSHOTS = Path.of("/snap");

    final int number;
    final String name;
    final List<String> urls;
    final SplittableRandom random;
    final SimulatedDisk disk;
    final SimulatedSite site;

    ClusterGoal goal;
    ManagedLife life;
    boolean off = true;
    /** Of the intact data on its disk; null if there is none. */
    WalIdentity identity;
    /** Whether its disk has data, intact or not, on which it has served clients. */
    boolean hasServed;

    private boolean setAside;

    ManagedMachine(int number, SplittableRandom random) {
        this.number = number;
        this.name = "m" + (number + 1);
        this.urls = List.of("https://" + name + ":2380");
        this.random = random;
        this.disk = new SimulatedDisk(random.split());
        this.site = new SimulatedSite(disk);
    }

    void die(boolean powerLoss) {
        if (life != null) {
            life.end();
            life = null;
        }
        if (powerLoss) {
            disk.crash();
            site.crash(random);
        } else {
            disk.kill();
        }
    }

    void wipe() {
        disk.wipe();
        site.wipe();
        identity = null;
        hasServed = false;
        setAside = false;
    }

    /** The engine stays, so the member has data that it cannot use. */
    void loseWal() {
        disk.restore(WAL, Map.of());
        identity = null;
    }

    @Override
    public MarkerFiles wal() {
        return new MarkerFiles(disk, WAL);
    }

    @Override
    public MarkerFiles root() {
        return new MarkerFiles(disk, Path.of("/member"));
    }

    @Override
    public boolean hasEngine() {
        return site.isUsed(EngineSlots.Slot.CURRENT);
    }

    @Override
    public boolean hasSetAside() {
        return setAside;
    }

    @Override
    public void setAside() throws IOException {
        disk.operation(true);
        setAside = true;
        clear();
    }

    @Override
    public void erase() throws IOException {
        require(!hasServed || setAside, name + " erases its only data");
        clear();
    }

    private void clear() throws IOException {
        identity = null;
        for (Path directory : List.of(SNAPSHOTS, WAL)) {
            for (String file : disk.list(directory)) {
                disk.delete(directory.resolve(file));
            }
            disk.forceDirectory(directory);
            site.wipe();
        }
    }

    @Override
    public void deleteSetAside() throws IOException {
        // The applied membership: after a restart, the Raft loop's can be a step behind.
        boolean voter = life.member.membership().members().stream()
                .anyMatch(member -> member.id() == identity.memberId() && !member.learner());
        require(voter, name + " deletes its old data before it is a voter");
        disk.operation(true);
        setAside = false;
    }
}

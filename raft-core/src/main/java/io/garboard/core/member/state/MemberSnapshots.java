package io.garboard.core.member.state;

import io.garboard.core.lease.Lessor;
import io.garboard.core.node.FaultHandler;
import io.garboard.core.node.NodeStatus;
import io.garboard.core.node.RaftNode;
import io.garboard.core.node.SnapshotSender;
import io.garboard.core.peer.SnapshotHeader;
import io.garboard.core.peer.SnapshotReceiver;
import io.garboard.core.raft.Message;
import io.garboard.core.snapshot.BackendInstaller;
import io.garboard.core.snapshot.IncomingSnapshots;
import io.garboard.core.snapshot.OutgoingSnapshots;
import io.garboard.core.snapshot.SnapshotIdentity;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.task.HeapBudget;
import io.garboard.core.task.Worker;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Connects incoming and outgoing snapshots to the Raft node. */
public final class MemberSnapshots implements IncomingSnapshots.Environment, AutoCloseable {

    public static final long TICK_MILLIS = 1_000;

    private static final int WAITING_MAX = 1024;
    private static final long CLOSE_MILLIS = 60_000;

    private final BufferedStorage storage;
    private final Worker spooling;
    private final Worker building;
    private final @Nullable OutgoingSnapshots outgoing;
    private final @Nullable IncomingSnapshots incoming;
    private volatile @Nullable RaftNode node;
    private volatile boolean busy;

    public MemberSnapshots(
            SnapshotIdentity identity,
            MemberEnvironment environment,
            @Nullable BackendInstaller installer,
            BufferedStorage storage,
            Lessor lessor,
            HeapBudget heap,
            FaultHandler faults)
            throws IOException {
        this.storage = storage;
        spooling = environment.threads().background("snapshot-spool", WAITING_MAX);
        building = environment.threads().background("snapshot-build", WAITING_MAX);
        if (installer == null) {
            outgoing = null;
            incoming = null;
            return;
        }
        outgoing = new OutgoingSnapshots(
                identity,
                storage,
                environment.disk(),
                installer.directory(),
                environment.network(),
                spooling,
                environment.random()::nextLong,
                this::sent,
                faults);
        outgoing.clean();
        incoming = new IncomingSnapshots(identity, installer, environment.disk(), building, lessor, heap, this);
    }

    /** Enables snapshot transfers, once the node runs. */
    public void attach(RaftNode running) {
        node = running;
    }

    public SnapshotSender sender() {
        return outgoing == null ? SnapshotSender.NONE : outgoing;
    }

    public @Nullable IncomingSnapshots incoming() {
        return incoming;
    }

    public @Nullable SnapshotReceiver offered(long fromMemberId, SnapshotHeader header) {
        return incoming == null || node == null ? null : incoming.offered(fromMemberId, header);
    }

    /** To be called every {@link #TICK_MILLIS}. */
    public void tick() {
        if (incoming != null && node != null) {
            incoming.tick();
        }
    }

    private void sent(long memberId, boolean delivered) {
        RaftNode running = node;
        if (running != null) {
            running.snapshotSent(memberId, delivered);
        }
    }

    @Override
    public long appliedIndex() {
        RaftNode running = node;
        return running == null ? storage.committed().index() : running.appliedIndex();
    }

    @Override
    public long logFirstIndex() {
        RaftNode running = node;
        return running == null ? 0 : running.status().firstIndex();
    }

    @Override
    public boolean isRecovered() {
        RaftNode running = node;
        if (running == null) {
            return false;
        }
        NodeStatus status = running.status();
        return status.leaderId() != 0
                && status.appliedIndex() > 0
                && !status.lacksEntries()
                && status.lastIndex() >= status.commitIndex();
    }

    /** Returns whether a corrupt backend is being rebuilt. Thread-safe. */
    public boolean isRebuilding() {
        return incoming != null && incoming.isRebuilding();
    }

    /** Returns whether a snapshot is being received, built or installed. Thread-safe. */
    public boolean isBusy() {
        return busy;
    }

    @Override
    public void busy(boolean on) {
        busy = on;
        RaftNode running = node;
        if (running != null) {
            running.setReceivingSnapshot(on);
        }
    }

    @Override
    public void ready(Message.SnapshotReady message) {
        RaftNode running = node;
        if (running != null) {
            running.receive(message);
        }
    }

    /** Aborts snapshots in progress. */
    @Override
    public void close() {
        if (outgoing != null && incoming != null) {
            outgoing.stop();
            incoming.stop();
        }
        spooling.close(CLOSE_MILLIS);
        building.close(CLOSE_MILLIS);
    }
}

package io.garboard.core.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.command.Command;
import io.garboard.core.datadir.MemoryBackends;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.row.Revision;
import io.garboard.core.storage.BufferLimits;
import io.garboard.core.wal.FaultDisk;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.PutRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ScheduledCompactionsTest {

    private static final int REVISIONS = 5_500;
    private static final int STEPS = 6;
    private static final long INTERVAL_NANOS = ApplyConfig.DEFAULT.compactionIntervalNanos();

    private static StateFixture compacting(BufferLimits limits) throws Exception {
        StateFixture member = new StateFixture(1, new MemoryBackends(), new FaultDisk(), PeerNetwork.NONE, limits);
        List<Command> commands = new ArrayList<>();
        for (int i = 0; i < REVISIONS; i++) {
            commands.add(Command.newBuilder()
                    .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")))
                    .build());
        }
        commands.add(Command.newBuilder()
                .setCompaction(CompactionRequest.newBuilder().setRevision(REVISIONS))
                .build());
        member.apply(1, 1, commands);
        return member;
    }

    @Test
    void aBusyBackendLeavesItsRoomToWrites() throws Exception {
        StateFixture member = compacting(new BufferLimits(1_000, 1 << 20, 2));
        member.threads.runAll();
        // Nothing is committed while the WAL is behind.
        member.storage.walDurable(0);
        for (int i = 0; i < 10 * STEPS; i++) {
            member.state.maintain();
            member.threads.advanceTo(member.threads.nanoTime() + INTERVAL_NANOS);
            member.threads.runAll();
            assertThat(member.storage.hasRoom()).isTrue();
        }

        member.storage.walDurable(Long.MAX_VALUE);
        for (int i = 0; i < 10 * STEPS; i++) {
            member.state.maintain();
            member.threads.advanceTo(member.threads.nanoTime() + INTERVAL_NANOS);
            member.threads.runAll();
        }
        assertThat(member.store.finishedCompactRevision()).isEqualTo(REVISIONS);
    }

    @Test
    void anIdleBackendGetsEachStepAtOnce() throws Exception {
        StateFixture member = compacting(BufferLimits.DEFAULT);
        long mostBytes = 0;
        while (member.store.isCompacting()) {
            member.state.maintain();
            member.threads.runAll();
            mostBytes = Math.max(mostBytes, member.storage.pendingBytes());
            member.threads.advanceTo(member.threads.nanoTime() + INTERVAL_NANOS);
        }

        long stepBytes = ApplyConfig.DEFAULT.compactionRows() * (long) Revision.key(1, 0).length;
        assertThat(mostBytes).isLessThan(2 * stepBytes);
    }

    @Test
    void stepsRestAlsoIfTheLoopDoesNot() throws Exception {
        StateFixture member = compacting(BufferLimits.DEFAULT);

        int rests = 0;
        while (member.store.isCompacting()) {
            for (int i = 0; i < 100; i++) {
                member.state.maintain();
                member.threads.runAll();
            }
            member.threads.advanceTo(member.threads.nanoTime() + INTERVAL_NANOS);
            rests++;
        }
        // One more in which nothing had been read yet.
        assertThat(rests).isBetween(STEPS, STEPS + 1);
        assertThat(member.store.finishedCompactRevision()).isEqualTo(REVISIONS);
    }
}

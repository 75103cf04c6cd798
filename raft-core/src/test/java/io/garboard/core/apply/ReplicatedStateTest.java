package io.garboard.core.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.garboard.core.command.Command;
import io.garboard.core.datadir.MemoryBackends;
import io.garboard.core.node.CommittedEntries;
import io.garboard.core.node.Proposal;
import io.garboard.core.node.StateMachine.CommittedEntry;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.storage.BufferLimits;
import io.garboard.core.wal.FaultDisk;
import io.garboard.etcd.rpc.PutRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ReplicatedStateTest {

    /** However many entries come at a time: what they write waits in memory, and for some of them there is no room yet. */
    @Test
    void rowsGoToTheBackendBetweenEntries() throws Exception {
        MemoryBackends backends = new MemoryBackends();
        StateFixture member = new StateFixture(
                1,
                backends,
                new FaultDisk(),
                new FakeSnapshotNetwork(new SplittableRandom(1), () -> {
                    throw new AssertionError("no snapshot is sent");
                }),
                new BufferLimits(50, 1 << 20, 2));
        List<CommittedEntry> entries = new ArrayList<>();
        for (int index = 1; index <= 10; index++) {
            entries.add(CommittedEntries.replayed(index, 1, puts(60)));
        }
        int applied = 0;
        int refused = 0;
        while (applied < entries.size()) {
            int count = member.state.apply(entries.subList(applied, entries.size()));
            applied += count;
            if (count == 0) {
                refused++;
                member.threads.runAll();
            }
        }
        member.threads.runAll();
        assertThat(refused).isEqualTo(3);
        assertThat(backends.of(member.dir).commits()).isEqualTo(10);
        assertThat(member.storage.committed().index()).isEqualTo(10);
        assertThat(member.store.currentRevision()).isEqualTo(601);
    }

    private static List<Proposal> puts(int count) {
        List<Proposal> puts = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Command put = Command.newBuilder()
                    .setPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key" + i)))
                    .build();
            puts.add(PendingCommand.of(RequestContext.INTERNAL, put, false, ResponseCallback.<MessageLite>ignore()));
        }
        return puts;
    }
}

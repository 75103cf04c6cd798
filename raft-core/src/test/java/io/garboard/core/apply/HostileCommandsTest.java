package io.garboard.core.apply;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.garboard.core.command.Command;
import io.garboard.core.datadir.MemoryBackends;
import io.garboard.core.error.EtcdError;
import io.garboard.core.node.CommittedEntries;
import io.garboard.core.node.Proposal;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.storage.BufferLimits;
import io.garboard.core.wal.FaultDisk;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.TxnNesting;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * No command that a client can get into the log may end a member, and none may leave members different: neither the one
 * that answers it, which has little memory for answers here, nor those that only apply it.
 */
class HostileCommandsTest {

    private static final int ENTRIES = 400;
    private static final long ANSWER_BYTES = 200_000;
    private static final long TERM = 3;

    private final Map<EtcdError, Integer> refusals = new EnumMap<>(EtcdError.class);
    private int sent;
    private int answered;

    @Test
    void hostileCommandsApplyDeterministically() throws Exception {
        String chosen = System.getProperty("seed");
        long first = chosen == null ? 1 : Long.parseLong(chosen);
        long last = chosen == null ? Integer.getInteger("seeds", Boolean.getBoolean("thorough") ? 20 : 2) : first;
        for (long seed = first; seed <= last; seed++) {
            try {
                run(new SplittableRandom(seed));
            } catch (Exception | AssertionError e) {
                throw new AssertionError(
                        "seed " + seed + " failed; replay: mvn -pl raft-core -am test -Dtest=HostileCommandsTest"
                                + " -Dsurefire.failIfNoSpecifiedTests=false -Dseed=" + seed,
                        e);
            }
        }
        if (chosen == null && Boolean.getBoolean("thorough")) {
            assertThat(refusals).containsKey(EtcdError.ANSWER_TOO_LARGE_APPLIED);
        }
    }

    private void run(SplittableRandom random) throws Exception {
        HostileCommands commands = new HostileCommands(random);
        StateFixture answering = open(1);
        StateFixture replaying = open(2);
        for (int index = 1; index <= ENTRIES; index++) {
            List<Proposal> proposals = new ArrayList<>();
            for (int i = random.nextInt(4); i >= 0; i--) {
                proposals.add(propose(commands.next(answering.store.currentRevision())));
            }
            answering.state.apply(List.of(CommittedEntries.awaited(index, TERM, proposals)));
            replaying.state.apply(List.of(CommittedEntries.replayed(index, TERM, proposals)));
            if (index % 50 == 0) {
                answering.settle();
                replaying.settle();
                assertThat(replaying.picture()).isEqualTo(answering.picture());
                assertThat(replaying.hash(0)).isEqualTo(answering.hash(0));
            }
        }
        assertThat(answered).isEqualTo(sent);
        assertThat(answering.answers.freeBytes()).isEqualTo(ANSWER_BYTES);
        assertThat(answering.halts).isEmpty();
    }

    private static StateFixture open(long memberId) throws Exception {
        return new StateFixture(
                memberId,
                new MemoryBackends(),
                new FaultDisk(),
                new FakeSnapshotNetwork(new SplittableRandom(1), () -> {
                    throw new AssertionError("no snapshot is sent");
                }),
                new BufferLimits(50, 1 << 20, 2),
                ANSWER_BYTES);
    }

    private Proposal propose(Command command) throws InvalidProtocolBufferException {
        if (command.hasTxn()) {
            // As a client's request is read.
            assertThat(TxnNesting.parseRequest(
                            TxnRequest.parser(), command.getTxn().toByteString().newCodedInput()))
                    .isEqualTo(command.getTxn());
        }
        sent++;
        return PendingCommand.of(RequestContext.INTERNAL, command, false, new ResponseCallback<MessageLite>() {
            @Override
            public void succeed(MessageLite response) {
                answered++;
            }

            @Override
            public void fail(EtcdError error) {
                answered++;
                refusals.merge(error, 1, Integer::sum);
            }
        });
    }
}

package io.garboard.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.Message;
import io.garboard.core.wal.FaultDisk;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Nothing that vouches for the WAL takes effect before its fsync has returned. */
class WalWriterTest {

    private final FaultDisk disk = new FaultDisk();

    @Test
    void aVoteWaitsForItsFsync() throws IOException {
        ScriptedNode member = new ScriptedNode(disk);
        member.receive(voteRequest(2));
        // A repeated request writes nothing, and must wait for the same fsync.
        member.receive(voteRequest(2));
        assertThat(member.sent(Message.VoteResponse.class)).isEmpty();

        member.settle();
        assertThat(member.sent(Message.VoteResponse.class))
                .containsOnly(new Message.VoteResponse(1, 2, 2, false, true));

        disk.crash(new SplittableRandom(1));
        ScriptedNode restarted = new ScriptedNode(disk);
        restarted.receive(voteRequest(3));
        restarted.settle();
        assertThat(restarted.sent(Message.VoteResponse.class))
                .containsExactly(new Message.VoteResponse(1, 3, 2, false, false));
    }

    @Test
    void aRepeatedAppendIsNotAcknowledgedDuringTheFsync() throws IOException {
        ScriptedNode member = new ScriptedNode(disk);
        member.receive(new Message.HeartbeatRequest(2, 1, 2, 1, 0));
        member.settle();

        Message append = ScriptedNode.append(2, 2, new LogPosition(1, 1), 1);
        member.receive(append);
        member.receive(append);
        assertThat(member.sent(Message.AppendResponse.class)).isEmpty();

        member.settle();
        assertThat(member.sent(Message.AppendResponse.class)).isNotEmpty().allMatch(Message.AppendResponse::accepted);
    }

    @Test
    void aLeaderCountsItsOwnCopyOnlyAfterItsFsync() throws IOException {
        ScriptedNode member = new ScriptedNode(disk);
        member.receive(new Message.HeartbeatRequest(2, 1, 2, 1, 0));
        member.receive(new Message.TimeoutNow(2, 1, 2));
        member.settle();

        member.receive(new Message.VoteResponse(2, 1, 3, false, true));
        member.receive(new Message.AppendResponse(2, 1, 3, true, 2, 0, 0));
        assertThat(member.node.status().commitIndex()).isEqualTo(1);

        member.settle();
        assertThat(member.node.status().commitIndex()).isEqualTo(2);
    }

    private static Message voteRequest(long candidate) {
        return new Message.VoteRequest(candidate, 1, 2, false, 1, 1, true);
    }
}

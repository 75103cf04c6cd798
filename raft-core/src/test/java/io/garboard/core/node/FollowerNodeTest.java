package io.garboard.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.error.EtcdError;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.Message;
import io.garboard.core.raft.RaftPosition;
import io.garboard.core.wal.FaultDisk;
import io.garboard.core.wal.WalEnvironment;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FollowerNodeTest {

    private final FaultDisk disk = new FaultDisk();

    private ScriptedNode follower() throws IOException {
        ScriptedNode member = new ScriptedNode(disk);
        member.receive(ScriptedNode.append(2, 2, new LogPosition(1, 1), 1));
        member.settle();
        return member;
    }

    @Test
    void aReadWaitsUntilItsIndexIsApplied() throws IOException {
        ScriptedNode member = follower();
        CompletableFuture<Void> read = NodeFixture.read(member.node);
        member.settle();
        long context = member.sent(Message.ReadIndexRequest.class).get(0).context();

        member.receive(new Message.ReadIndexResponse(2, 1, 2, context, 3));
        member.settle();
        assertThat(read).isNotDone();

        member.receive(ScriptedNode.append(2, 2, new LogPosition(2, 2), 3));
        member.settle();
        assertThat(read).isCompleted();
    }

    @Test
    void readIndexThatArrivesAfterARetryCompletesOnlyItsOwnReads() throws IOException {
        ScriptedNode member = follower();
        CompletableFuture<Void> read = NodeFixture.read(member.node);
        member.settle();
        for (int i = 0; i < 6; i++) {
            member.tick();
        }
        CompletableFuture<Void> later = NodeFixture.read(member.node);
        List<Message.ReadIndexRequest> requests = member.sent(Message.ReadIndexRequest.class);
        assertThat(requests).hasSize(2);

        member.receive(new Message.ReadIndexResponse(2, 1, 2, requests.get(0).context(), 1));
        member.settle();
        assertThat(read).isCompleted();

        member.receive(new Message.ReadIndexResponse(2, 1, 2, requests.get(1).context(), 1));
        member.settle();
        assertThat(later).isNotDone();
    }

    @Test
    void everyWriteWaitsItsOwnTimeoutForALeader() throws IOException {
        ScriptedNode member = new ScriptedNode(disk);
        int timeoutTicks = NodeConfig.of(1, 1).requestTicks();
        TextProposal early = NodeFixture.propose(member.node, "early");
        for (int i = 0; i < timeoutTicks; i++) {
            member.tick();
        }
        NodeFixture.propose(member.node, "behind the early one");
        member.tick();
        assertThat(early.error()).isEqualTo(EtcdError.DEADLINE_EXCEEDED);
        NodeFixture.propose(member.node, "late");
        for (int i = 1; i < timeoutTicks; i++) {
            member.tick();
        }
        assertThat(member.node.status().pendingProposals()).isEqualTo(2);

        member.receive(ScriptedNode.append(2, 2, new LogPosition(1, 1), 1));
        member.settle();
        assertThat(member.sent(Message.ProposeRequest.class)).hasSize(1);
    }

    @Test
    void reelectedLeaderCountsAsALeaderChange() throws IOException {
        ScriptedNode member = follower();
        assertThat(member.node.status().leaderChanges()).isEqualTo(1);

        member.receive(new Message.VoteRequest(2, 1, 3, false, 2, 2, true));
        member.settle();
        member.receive(ScriptedNode.append(2, 3, new LogPosition(2, 2), 1));
        member.settle();

        assertThat(member.node.status().leaderChanges()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aProposalGoesToTheNextLeaderUnlessASnapshotMayContainIt(boolean snapshot) throws IOException {
        ScriptedNode member = follower();
        NodeFixture.propose(member.node, "once");
        member.settle();

        LogPosition end = new LogPosition(snapshot ? 9 : 2, 2);
        if (snapshot) {
            member.state.prepared = new TextState.Snapshot(9, 2, List.of("once"), ScriptedNode.VOTERS);
            member.receive(new Message.SnapshotReady(2, 1, 2, 9, 2, ScriptedNode.VOTERS));
            member.settle();
        }
        member.receive(ScriptedNode.append(3, 3, end, end.index() + 1));
        member.settle();

        assertThat(member.node.appliedIndex()).isEqualTo(end.index() + 1);
        assertThat(member.sent(Message.ProposeRequest.class)).hasSize(snapshot ? 1 : 2);
    }

    @Test
    void onlyAnElectedLeadersEntryCountsAsHistory() throws IOException {
        TextState.Snapshot founded = new ScriptedNode(disk).state.latest();
        disk.killProcess();
        ScriptedNode restarted = new ScriptedNode(disk, founded);
        assertThat(restarted.node.hasLeaderEntry()).isFalse();

        restarted.receive(ScriptedNode.append(2, 2, new LogPosition(1, 1), 1));
        restarted.settle();
        assertThat(restarted.node.hasLeaderEntry()).isTrue();
    }

    @Test
    void memberThatLostItsWalVotesAsIfItHadTheLongestLog() throws IOException {
        TextState state = follower().state;
        disk.killProcess();
        new LostWal(
                        new WalEnvironment(disk, new Random(2)),
                        NodeFixture.DIRECTORY,
                        ScriptedNode.IDENTITY,
                        ScriptedNode.OPTIONS,
                        new TextState(state.latest()),
                        () -> new RaftPosition(2, new LogPosition(5, 2)))
                .replace("a test")
                .log()
                .close();

        ScriptedNode restarted = new ScriptedNode(disk, state.latest());
        restarted.receive(new Message.VoteRequest(3, 1, 3, false, 4, 2, true));
        restarted.receive(new Message.VoteRequest(2, 1, 4, false, 5, 2, true));
        restarted.settle();

        assertThat(restarted.sent(Message.VoteResponse.class))
                .extracting(Message.VoteResponse::granted)
                .containsExactly(false, true);
    }
}

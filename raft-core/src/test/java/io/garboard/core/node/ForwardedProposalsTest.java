package io.garboard.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.raft.Entry;
import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.HardState;
import io.garboard.core.raft.Membership;
import io.garboard.core.raft.Message.HeartbeatRequest;
import io.garboard.core.raft.Message.ProposalDropped;
import io.garboard.core.raft.Message.ProposeRequest;
import io.garboard.core.raft.RaftConfig;
import io.garboard.core.raft.RaftCore;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ForwardedProposalsTest {

    private static final NodeConfig.Limits LIMITS = NodeConfig.Limits.DEFAULT;

    private final InstantLog log = new InstantLog();
    private final RaftCore core =
            new RaftCore(RaftConfig.of(1, 10, true), new Random(1), log, HardState.INITIAL, Membership.ofVoters(1L), 0);
    private final List<ProposalDropped> refused = new ArrayList<>();
    private final ForwardedProposals groups = new ForwardedProposals(NodeConfig.of(1, 1), core, refused::add);

    private void lead() {
        core.tick();
        log.drive(core);
    }

    private static byte[] emptyGroup(long incarnation, long sequence) {
        ProposalGroup.GroupId origin = new ProposalGroup.GroupId(2, incarnation, sequence);
        return new ProposalGroup(EntryType.NORMAL, origin, 1, 0, 0, List.of()).encode();
    }

    private static ProposeRequest request(long term, long incarnation, long sequence, EntryType type) {
        byte[] payload = emptyGroup(incarnation, sequence);
        return new ProposeRequest(2, 1, term, sequence, new Entry(0, 0, type, payload));
    }

    private static ProposeRequest request(long term, long sequence) {
        return request(term, 7, sequence, EntryType.NORMAL);
    }

    private List<Long> take() {
        List<Long> sequences = new ArrayList<>();
        while (groups.hasNext(EntryType.NORMAL)) {
            sequences.add(ProposalGroup.groupIdOf(groups.next(EntryType.NORMAL)).sequence());
        }
        return sequences;
    }

    @Test
    void aLeaderTakesEachGroupOnceAndInOrder() {
        lead();
        groups.receive(request(1, 5));
        groups.receive(request(1, 6));
        groups.receive(request(1, 6));
        groups.receive(request(1, 5));
        groups.receive(request(1, 8, 1, EntryType.NORMAL));
        groups.receive(request(1, 7, 4, EntryType.CONFIG));
        assertThat(take()).containsExactly(5L, 6L, 1L);
        assertThat(groups.hasNext(EntryType.CONFIG)).isTrue();
        groups.receive(request(1, 6));
        assertThat(take()).isEmpty();
        assertThat(refused).isEmpty();
    }

    @Test
    void memberThatDidNotLeadTheTermIgnoresProposals() {
        groups.receive(request(1, 5));
        lead();
        groups.receive(request(2, 6));
        assertThat(take()).isEmpty();
        assertThat(refused).isEmpty();
    }

    @Test
    void aDeposedLeaderRefusesWhatIsNotInTheLogAndNothingElse() {
        lead();
        groups.receive(request(1, 5));
        assertThat(take()).containsExactly(5L);
        groups.receive(request(1, 6));
        core.step(new HeartbeatRequest(3, 1, 9, 0, 0));
        groups.observe();
        assertThat(refused).containsExactly(new ProposalDropped(1, 2, 1, 6));
        groups.receive(request(1, 5));
        groups.receive(request(1, 6));
        assertThat(refused).hasSize(1);
        groups.receive(request(1, 7));
        assertThat(refused).contains(new ProposalDropped(1, 2, 1, 7));
        assertThat(take()).isEmpty();
    }

    @Test
    void groupDroppedByFullLeaderIsNotAcceptedWhenResent() {
        lead();
        byte[] large = new byte[(int) LIMITS.uncommittedBytes()];
        byte[] header = emptyGroup(7, 5);
        System.arraycopy(header, 0, large, 0, header.length);
        groups.receive(new ProposeRequest(2, 1, 1, 5, new Entry(0, 0, EntryType.NORMAL, large)));
        groups.receive(request(1, 6));
        assertThat(refused).containsExactly(new ProposalDropped(1, 2, 1, 6));
        assertThat(take()).containsExactly(5L);
        groups.receive(request(1, 6));
        assertThat(take()).isEmpty();
        groups.receive(request(1, 7));
        assertThat(take()).containsExactly(7L);
    }
}

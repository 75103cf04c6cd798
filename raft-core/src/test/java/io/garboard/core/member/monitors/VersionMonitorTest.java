package io.garboard.core.member.monitors;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;
import io.garboard.core.auth.Authorization;
import io.garboard.core.auth.PlainPasswords;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.ClusterVersion;
import io.garboard.core.command.Command;
import io.garboard.core.command.Downgrade;
import io.garboard.core.member.FakeNode;
import io.garboard.core.member.NoRows;
import io.garboard.core.member.state.Proposals;
import io.garboard.core.member.state.RequestTimer;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.membership.CommandFormat;
import io.garboard.core.metrics.OperationObserver;
import io.garboard.core.node.Proposal;
import io.garboard.core.peer.PeerAddress;
import io.garboard.core.peer.PeerCallback;
import io.garboard.core.peer.PeerFailure;
import io.garboard.core.peer.PeerHandler;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.peer.SnapshotCallback;
import io.garboard.core.peer.SnapshotFile;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.peer.wire.PeerResponse;
import io.garboard.core.peer.wire.PeerVersionResponse;
import io.garboard.core.raft.Message;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A leader of etcd's version 3.7.1, which knows the commands of two later formats, and one other member. */
class VersionMonitorTest {

    private static final int FORMAT = CommandFormat.BASE + 2;

    private final FakeNode node = new FakeNode();
    private final OtherMember other = new OtherMember();
    private final ClusterMembership members = new ClusterMembership(new NoRows(), FORMAT);
    private VersionMonitor monitor = monitor(PlainPasswords.off());

    private VersionMonitor monitor(Authorization authorization) {
        Proposals proposals = new Proposals(
                node,
                new RequestTimer(() -> 0, OperationObserver.NONE),
                entry -> CommandFormat.CURRENT.allows(entry, members.commandFormat()),
                authorization);
        return new VersionMonitor(proposals, other, members, 1, FORMAT, 1000);
    }

    @BeforeEach
    void addMembers() {
        members.put(new ClusterMember(1, "m1", List.of(), List.of(), false));
        members.put(new ClusterMember(2, "m2", List.of(), List.of(), false));
    }

    /** What it proposes, carried out. */
    private List<Command> check() throws IOException {
        monitor.check();
        List<Command> commands = new ArrayList<>();
        for (Proposal proposal : node.proposed) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            CodedOutputStream output = CodedOutputStream.newInstance(bytes);
            proposal.encode(output);
            output.flush();
            Command command = Command.parseFrom(bytes.toByteArray());
            assertThat(command.getOnlyInTerm()).isEqualTo(3);
            if (command.hasDowngrade()) {
                members.downgrade(command.getDowngrade().getTargetVersion());
            } else {
                ClusterVersion agreed = command.getClusterVersion();
                members.agree(agreed.getVersion(), agreed.getCommandFormat());
            }
            commands.add(command.toBuilder().clearOnlyInTerm().build());
        }
        node.proposed.clear();
        return commands;
    }

    @Test
    void aNewClusterGetsTheBaseFormatWithoutTheMemberThatIsDown() throws Exception {
        other.server = "";
        check();
        assertThat(members.commandFormat()).isEqualTo(CommandFormat.BASE);
    }

    @Test
    void soDoesAnOldOneWhichKeepsItsVersion() throws Exception {
        members.agree("3.6.0", 2);
        other.server = "";
        check();
        assertThat(members.commandFormat()).isEqualTo(CommandFormat.BASE);
        assertThat(members.clusterVersion()).isEqualTo("3.6.0");
    }

    @Test
    void theLowestVersionAndFormatAreAgreedOnAndRiseWithTheLastMember() throws IOException {
        other.server = "";
        check();
        assertThat(members.clusterVersion()).isEqualTo("3.0.0");
        other.server = "3.6.4";
        other.format = FORMAT - 1;
        check();
        assertThat(members.clusterVersion()).isEqualTo("3.6.0");
        assertThat(members.commandFormat()).isEqualTo(FORMAT - 1);
        other.server = "";
        assertThat(check()).isEmpty();
        other.server = "3.7.0";
        other.format = FORMAT;
        check();
        assertThat(members.clusterVersion()).isEqualTo("3.7.0");
        assertThat(members.commandFormat()).isEqualTo(FORMAT);
        assertThat(check()).isEmpty();
    }

    /** What the members know to say who does something follows from what they agree on here, and not the other way. */
    @Test
    void commandFormatIsAgreedForStateThatAlreadyHasUsers() throws IOException {
        monitor = monitor(PlainPasswords.on(new NoRows()));
        check();
        assertThat(members.commandFormat()).isEqualTo(FORMAT);
    }

    @Test
    void downgradeLowersClusterVersionAndCancelRestoresIt() throws IOException {
        check();
        members.downgrade("3.6.0");
        other.server = "";
        assertThat(check()).as("nobody knows whether the other one may").isEmpty();
        other.server = "3.7.1";
        check();
        assertThat(members.clusterVersion()).isEqualTo("3.6.0");
        assertThat(members.commandFormat()).as("the log's language stays").isEqualTo(FORMAT);
        assertThat(check()).isEmpty();
        members.downgrade("");
        check();
        assertThat(members.clusterVersion()).isEqualTo("3.7.0");
    }

    /** A state may come from elsewhere with such a target. */
    @Test
    void downgradeByTwoMinorVersionsIsIgnored() throws IOException {
        check();
        members.downgrade("3.5.0");
        assertThat(check()).isEmpty();
    }

    /** A later release began it, and all members are of this one by now. */
    @Test
    void aDowngradeEndsWhenAllMembersAreThere() throws IOException {
        members.agree("3.7.0", FORMAT);
        members.downgrade("3.7.0");
        other.server = "3.8.0";
        assertThat(check()).isEmpty();
        other.server = "3.7.2";
        assertThat(check())
                .containsExactly(Command.newBuilder()
                        .setDowngrade(Downgrade.getDefaultInstance())
                        .build());
        assertThat(check()).isEmpty();
    }

    /** Tells its version, unless it has none: then it is away. */
    private static final class OtherMember implements PeerNetwork {
        String server = "3.7.1";
        int format = FORMAT;

        @Override
        public void call(long memberId, PeerRequest request, long timeoutMillis, PeerCallback callback) {
            if (server.isEmpty()) {
                callback.fail(PeerFailure.UNREACHABLE);
            } else {
                callback.respond(PeerResponse.newBuilder()
                        .setVersion(PeerVersionResponse.newBuilder()
                                .setServer(server)
                                .setCommandFormat(format))
                        .build());
            }
        }

        @Override
        public void start(PeerHandler handler) {}

        @Override
        public void setPeers(List<PeerAddress> others) {}

        @Override
        public void sendSnapshot(long memberId, SnapshotFile snapshot, SnapshotCallback callback) {}

        @Override
        public void send(List<Message> messages) {}

        @Override
        public long activeSinceNanos(long memberId) {
            return 0;
        }

        @Override
        public void close() {}
    }
}

package io.garboard.core.member.state;

import static io.garboard.core.service.RequestContext.INTERNAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.auth.PlainPasswords;
import io.garboard.core.command.Command;
import io.garboard.core.command.MembershipChange;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.FakeNode;
import io.garboard.core.metrics.OperationObserver;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.CompactionRequest;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Some member of the cluster is of a release that knows no changes of addresses, and no compactions. */
class ProposalsTest {

    private static final MembershipChange UNKNOWN_CHANGE = change(MembershipChange.Kind.UPDATE);
    private static final Command UNKNOWN_COMMAND = Command.newBuilder()
            .setCompaction(CompactionRequest.getDefaultInstance())
            .build();

    private final FakeNode node = new FakeNode();
    private final List<EtcdError> errors = new ArrayList<>();
    private final Proposals proposals = new Proposals(
            node,
            new RequestTimer(() -> 0, OperationObserver.NONE),
            entry -> !entry.equals(UNKNOWN_CHANGE) && !entry.equals(UNKNOWN_COMMAND),
            PlainPasswords.off());

    private static MembershipChange change(MembershipChange.Kind kind) {
        return MembershipChange.newBuilder().setKind(kind).build();
    }

    private <T> ResponseCallback<T> errorsOnly() {
        return new ResponseCallback<>() {
            @Override
            public void succeed(T response) {}

            @Override
            public void fail(EtcdError error) {
                errors.add(error);
            }
        };
    }

    /** The read runs on the apply loop, where an exception would halt the member. */
    @Test
    void aReadThatThrowsFailsOnlyItsRequest() {
        proposals.readIndex(errorsOnly(), () -> {
            throw new IllegalArgumentException();
        });

        node.confirm();

        assertThat(errors).containsExactly(EtcdError.INTERNAL_ERROR);
    }

    @Test
    void commandUnknownToSomeMemberIsNotProposed() {
        proposals.propose(INTERNAL, UNKNOWN_COMMAND, errorsOnly());
        proposals.propose(INTERNAL, UNKNOWN_CHANGE, errorsOnly());
        assertThat(errors).containsExactly(EtcdError.NOT_CAPABLE, EtcdError.NOT_CAPABLE);
        assertThat(node.proposed).isEmpty();
        proposals.propose(INTERNAL, Command.getDefaultInstance(), errorsOnly());
        proposals.propose(INTERNAL, change(MembershipChange.Kind.REMOVE), errorsOnly());
        assertThat(node.proposed).hasSize(2);
        assertThat(errors).hasSize(2);
    }
}

package io.garboard.core.member.state;

import com.google.protobuf.MessageLite;
import io.garboard.core.apply.PendingChange;
import io.garboard.core.apply.PendingCommand;
import io.garboard.core.auth.AuthInfo;
import io.garboard.core.auth.Authorization;
import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.command.Command;
import io.garboard.core.command.MembershipChange;
import io.garboard.core.error.EtcdError;
import io.garboard.core.membership.CommandFormat;
import io.garboard.core.metrics.OperationNames;
import io.garboard.core.mvcc.Result;
import io.garboard.core.node.Node;
import io.garboard.core.node.Node.ReadIndexCallback;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/** Submits the services' proposals and read index requests to the Raft node. Thread-safe. */
public final class Proposals {

    private static final long SLOW_READ_INDEX_NANOS = 500_000_000L;

    private final Node node;
    private final LongSupplier nanoClock;
    private final RequestTimer timer;
    private final Predicate<MessageLite> supportedByAll;
    private final Authorization authorization;
    private final LongAdder slowReadIndexes = new LongAdder();
    private final LongAdder readIndexesFailed = new LongAdder();

    /** @param supportedByAll whether every member supports a command; see {@link CommandFormat} */
    public Proposals(
            Node node, RequestTimer timer, Predicate<MessageLite> supportedByAll, Authorization authorization) {
        this.supportedByAll = supportedByAll;
        this.authorization = authorization;
        this.nanoClock = timer.nanoClock();
        this.timer = timer;
        this.node = node;
    }

    /**
     * Proposes a command on behalf of the request's user. Fails with {@link EtcdError#NOT_CAPABLE} if the cluster's
     * agreed {@link CommandFormat} does not include it.
     */
    public <T extends MessageLite> void propose(RequestContext context, Command command, ResponseCallback<T> callback) {
        propose(context, command, false, callback);
    }

    /** Proposes a command on behalf of the request's user, ahead of the queued commands if {@code vital} is set. */
    public <T extends MessageLite> void propose(
            RequestContext context, Command command, boolean vital, ResponseCallback<T> callback) {
        Result<AuthInfo> caller = authorization.caller(context);
        EtcdError error = caller.error();
        if (error != null) {
            callback.fail(error);
        } else if (caller.value().user().isEmpty()) {
            submit(context, command, vital, callback);
        } else {
            Command.Builder signed = command.toBuilder()
                    .setUser(caller.value().user())
                    .setAuthRevision(caller.value().revision());
            submit(context, signed.build(), vital, callback);
        }
    }

    /** Proposes a command that already names its user, or needs none. */
    public <T extends MessageLite> void proposeAnonymously(
            RequestContext context, Command command, ResponseCallback<T> callback) {
        submit(context, command, false, callback);
    }

    private <T extends MessageLite> void submit(
            RequestContext context, Command command, boolean vital, ResponseCallback<T> callback) {
        if (supportedByAll.test(command)) {
            node.propose(PendingCommand.of(context, command, vital, timer.start(OperationNames.of(command), callback)));
        } else {
            callback.fail(EtcdError.NOT_CAPABLE);
        }
    }

    /** Proposes a membership change. The result is the new member list. */
    public void propose(
            RequestContext context, MembershipChange change, ResponseCallback<List<ClusterMember>> callback) {
        if (supportedByAll.test(change)) {
            node.proposeMembership(new PendingChange(context, change, callback));
        } else {
            callback.fail(EtcdError.NOT_CAPABLE);
        }
    }

    public <T extends MessageLite> void propose(Command command, ResponseCallback<T> callback) {
        propose(RequestContext.INTERNAL, command, callback);
    }

    /** Proposes a leader's decision, which must take effect in {@code term} or not at all. */
    public <T extends MessageLite> void proposeAsLeader(
            Command.Builder command, long term, ResponseCallback<T> callback) {
        propose(command.setOnlyInTerm(term).build(), callback);
    }

    /**
     * Runs {@code read} once all writes acknowledged so far are applied here, or fails {@code callback}. {@code read}
     * may run on the calling thread, the Raft loop or the apply loop, so it must not block. If it throws, only its
     * request fails.
     */
    public void readIndex(ResponseCallback<?> callback, Runnable read) {
        long startNanos = nanoClock.getAsLong();
        node.readIndex(new ReadIndexCallback() {
            @Override
            public void readable() {
                if (nanoClock.getAsLong() - startNanos > SLOW_READ_INDEX_NANOS) {
                    slowReadIndexes.increment();
                }
                callback.runOrFail(read);
            }

            @Override
            public void fail(EtcdError error) {
                readIndexesFailed.increment();
                callback.fail(error);
            }
        });
    }

    /** Returns how many successful read index requests took longer than etcd's retry interval, 500 ms. */
    public long slowReadIndexes() {
        return slowReadIndexes.sum();
    }

    public long readIndexesFailed() {
        return readIndexesFailed.sum();
    }

    public Node node() {
        return node;
    }
}

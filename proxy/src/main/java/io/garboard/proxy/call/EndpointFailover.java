package io.garboard.proxy.call;

import com.google.protobuf.MessageLite;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.grpc.Status;
import java.util.List;

/**
 * Makes etcd's Go client fail over to another endpoint. That client retries a write only after one particular error,
 * which means that the request was never received. Other clients do not recognize the error, so their requests wait as
 * they would with etcd.
 *
 * <p>Source: {@code isSafeRetryMutableRPC} in etcd's {@code client/v3/retry.go}.
 */
final class EndpointFailover {

    static final Status TRY_ANOTHER = Status.UNAVAILABLE.withDescription("there is no connection available");

    /** The delay before a failover error: a client with one endpoint retries at once, and gives up after 100 tries. */
    static final long PAUSE_MILLIS = 200;

    private EndpointFailover() {}

    /**
     * Returns the status that makes a stream fail over. The stream may have had effects, so the status must not claim
     * that it was never received. The text is not one of etcd's: the Go client abandons a watch after "no leader".
     */
    static Status endOfStream(String reason) {
        return Status.UNAVAILABLE.withDescription(reason + "; try another member");
    }

    /**
     * Returns whether the request may fail over: KV, Lease and Authenticate requests may, except serializable ranges
     * and transactions of only those. Maintenance requests must still reach an unhealthy member.
     */
    static boolean covers(String method, MessageLite request) {
        if (request instanceof RangeRequest range) {
            return !range.getSerializable();
        }
        if (request instanceof TxnRequest txn) {
            return !isSerializable(txn.getSuccessList()) || !isSerializable(txn.getFailureList());
        }
        return method.startsWith("etcdserverpb.KV/")
                || method.startsWith("etcdserverpb.Lease/")
                // Authenticate fails over too, since a client re-authenticates before it resumes a watch.
                || WatchResumption.isAuthenticate(method);
    }

    private static boolean isSerializable(List<RequestOp> branch) {
        return branch.stream().allMatch(op -> op.getRequestRange().getSerializable());
    }
}

package io.garboard.proxy.call;

import io.garboard.core.error.EtcdError;
import io.grpc.Status;

/**
 * What etcd's Go client needs to resume a watch. It calls Authenticate and then Watch, and gives the watch up for good if the
 * first fails with any text of etcd's, or the second with "no leader".
 */
final class WatchResumption {

    static final long LEADER_POLL_MILLIS = 20;

    /** Two default election timeouts in all. */
    private static final int LEADER_POLLS = 100;

    private WatchResumption() {}

    static boolean isAuthenticate(String method) {
        return method.equals("etcdserverpb.Auth/Authenticate");
    }

    /** How often a call looks for a leader before it is refused. A leader's watchers arrive just as it hands over. */
    static int leaderPolls(String method) {
        return isAuthenticate(method) || method.equals("etcdserverpb.Watch/Watch") ? LEADER_POLLS : 0;
    }

    /** The client turns a text that it knows into an error without a gRPC code, and only UNAVAILABLE makes it try again. */
    static Status retryable(String method, Status status, Exchange.Transport<?> client) {
        String text = status.getDescription();
        boolean metRestart = EtcdError.STOPPED.text().equals(text)
                || EtcdError.LEADER_CHANGED.text().equals(text);
        if (metRestart && isAuthenticate(method) && ActiveCalls.isGoClient(client)) {
            // A login is safe to repeat. Any other error would fail the request that needed the token.
            return EndpointFailover.TRY_ANOTHER;
        }
        return status.getCode() == Status.Code.UNAVAILABLE
                        && isAuthenticate(method)
                        && text != null
                        && text.startsWith("etcdserver:")
                        && !text.endsWith("; try again")
                ? status.withDescription(text + "; try again")
                : status;
    }
}

package io.garboard.proxy.call;

import io.garboard.core.error.EtcdError;
import io.grpc.Status;

/**
 * Workarounds that let etcd's Go client resume a watch. The client calls Authenticate and then Watch. It abandons the
 * watch if Authenticate fails with any of etcd's error texts, or Watch fails with "no leader".
 */
final class WatchResumption {

    static final long LEADER_POLL_MILLIS = 20;

    /** How many times a new call polls for a leader before it is refused. This takes two default election timeouts. */
    private static final int LEADER_POLLS = 100;

    private WatchResumption() {}

    static boolean isAuthenticate(String method) {
        return method.equals("etcdserverpb.Auth/Authenticate");
    }

    /**
     * Returns how many times a call polls for a leader before it is refused. Only Watch and Authenticate wait, because
     * a stopping leader's watchers reconnect just as it transfers leadership.
     */
    static int leaderPolls(String method) {
        return isAuthenticate(method) || method.equals("etcdserverpb.Watch/Watch") ? LEADER_POLLS : 0;
    }

    /**
     * Rewrites a transient Authenticate error so that the Go client retries. The client retries only UNAVAILABLE, and
     * drops the gRPC code of an error whose text it recognizes.
     */
    static Status retryable(String method, Status status, Exchange.Transport<?> client) {
        String text = status.getDescription();
        boolean metRestart = EtcdError.STOPPED.text().equals(text)
                || EtcdError.LEADER_CHANGED.text().equals(text);
        if (metRestart && isAuthenticate(method) && ActiveCalls.isGoClient(client)) {
            // A login is safe to retry. Any other error would fail the request that needed the token.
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

package io.garboard.proxy.concurrency;

import io.garboard.core.error.EtcdError;
import io.grpc.Status;

/**
 * The errors of lock and election calls. All have the code UNKNOWN, because in etcd they pass through its client
 * library, which keeps the text and drops the code.
 */
final class ConcurrencyErrors {

    static final Status SESSION_EXPIRED = unknown("mutex: session is expired");
    static final Status NOT_LEADER = unknown("election: not leader");
    static final Status NO_LEADER = unknown("election: no leader");
    static final Status NO_LEADER_KEY = unknown("\"leader\" field must be provided");

    /** The delay before a Lock, Campaign or Observe call retries a failed read or watch. */
    static final long RETRY_MILLIS = 100;

    private ConcurrencyErrors() {}

    static Status unknown(String text) {
        return Status.UNKNOWN.withDescription(text);
    }

    /**
     * Returns whether a retry may succeed, for example after a leader change or an overload. STOPPED counts too: in a
     * proxy, it means that one upstream member stopped or that its connection broke.
     */
    static boolean isRetryable(EtcdError error) {
        return switch (error.code()) {
            case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, UNKNOWN -> true;
            default -> false;
        };
    }
}

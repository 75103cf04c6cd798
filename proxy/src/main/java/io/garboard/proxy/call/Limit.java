package io.garboard.proxy.call;

import io.garboard.core.error.EtcdError;
import io.garboard.etcd.txn.TxnNesting;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A limit for which requests are refused, with the remedy that etcd's error text does not name. */
enum Limit {
    OPERATIONS("a transaction has too many operations: split it, or raise --max-txn-ops on every member and proxy"),
    SIZE(
            "a request is too large: raise --max-request-bytes on every member and proxy. JSON and streamed requests must also fit into --max-connection-buffer-bytes"),
    NESTING("a transaction has more than " + TxnNesting.LEVELS_MAX
            + " levels: flatten it, since no setting allows more"),
    RESPONSE("a response is too large: read less at a time, or raise the memory limit"),
    LOAD(
            "too many requests or watchers: check garboard status for a slow disk, and garboard top for the client. Or raise the memory limit, --max-buffer-bytes and --max-connection-buffer-bytes. Split a transaction that copies over 16 MiB with ignore_value");

    /** Each limit's error texts, by their beginnings. */
    private static final List<Map.Entry<String, Limit>> ERRORS = List.of(
            Map.entry(EtcdError.TOO_MANY_OPS.text(), OPERATIONS),
            Map.entry(EtcdError.REQUEST_TOO_LARGE.text(), SIZE),
            Map.entry("grpc: received message larger than max", SIZE),
            Map.entry("grpc: received message after decompression larger than max", SIZE),
            Map.entry(TxnNesting.TOO_DEEP, NESTING),
            Map.entry("grpc: trying to send message larger than max", RESPONSE),
            Map.entry(EtcdError.TOO_MANY_REQUESTS.text(), LOAD));

    final String advice;

    Limit(String advice) {
        this.advice = advice;
    }

    /** Returns the limit that an error text stands for, or null if it is another error. */
    static @Nullable Limit of(@Nullable String error) {
        for (Map.Entry<String, Limit> known : ERRORS) {
            if (error != null && error.startsWith(known.getKey())) {
                return known.getValue();
            }
        }
        return null;
    }
}

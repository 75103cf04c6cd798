package io.garboard.client;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.ResponseCallback;
import io.grpc.Status;
import java.util.HashMap;
import java.util.Map;

/**
 * An error status from the upstream, in a form that can be relayed to the client.
 *
 * @param error the error with the same code and text, or else one with the same code, or else UPSTREAM_FAILED
 * @param text the upstream's status message
 */
record UpstreamFailure(EtcdError error, String text) {

    private static final Map<String, EtcdError> BY_TEXT = new HashMap<>();
    private static final Map<Integer, EtcdError> BY_CODE = new HashMap<>();

    static {
        for (EtcdError error : EtcdError.values()) {
            BY_TEXT.putIfAbsent(error.text(), error);
            BY_CODE.putIfAbsent(error.code().number(), error);
        }
        // Choose the error that stands for an unknown text with each of these codes. For UNAVAILABLE that would
        // otherwise be "no leader", after which etcd's client does not resume a watch.
        BY_CODE.put(EtcdError.STOPPED.code().number(), EtcdError.STOPPED);
        BY_CODE.put(EtcdError.TOO_MANY_REQUESTS.code().number(), EtcdError.TOO_MANY_REQUESTS);
    }

    static UpstreamFailure of(Status status) {
        String text = status.getDescription() == null ? "" : status.getDescription();
        int code = status.getCode().value();
        EtcdError known = BY_TEXT.get(text);
        EtcdError error = known != null && known.code().number() == code
                ? known
                : BY_CODE.getOrDefault(code, EtcdError.UPSTREAM_FAILED);
        return new UpstreamFailure(error, text);
    }

    void reportTo(ResponseCallback<?> callback) {
        if (error.text().equals(text)) {
            callback.fail(error);
        } else {
            callback.fail(error, text);
        }
    }
}

package io.garboard.proxy.api;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Caller;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.UndeleteMark;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.TxnResponse;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each transaction of {@code garboard undelete} once it has succeeded, so refused writes are not logged. */
record UndeleteLog(Caller caller, TxnRequest request, ResponseCallback<TxnResponse> callback)
        implements ResponseCallback<TxnResponse> {
    private static final Logger LOG = LoggerFactory.getLogger(UndeleteLog.class);
    private static final int KEYS_MAX = 8;
    private static final int KEY_BYTES_MAX = 512;

    static ResponseCallback<TxnResponse> around(
            RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback) {
        return UndeleteMark.revisionOf(request) == 0 ? callback : new UndeleteLog(context.caller(), request, callback);
    }

    @Override
    public void succeed(TxnResponse response) {
        List<String> keys = request.getSuccessList().stream()
                .filter(RequestOp::hasRequestPut)
                .limit(KEYS_MAX)
                .map(put -> put.getRequestPut().getKey())
                .map(key ->
                        key.substring(0, Math.min(key.size(), KEY_BYTES_MAX)).toStringUtf8())
                .toList();
        if (response.getSucceeded() && !keys.isEmpty()) {
            LOG.info(
                    "undelete: {} restored {} as of revision {}, at revision {}",
                    caller.name().isEmpty() ? caller.address() : caller.name() + " at " + caller.address(),
                    keys,
                    UndeleteMark.revisionOf(request),
                    response.getHeader().getRevision());
        }
        callback.succeed(response);
    }

    @Override
    public void fail(EtcdError error) {
        callback.fail(error);
    }

    @Override
    public void fail(EtcdError error, String text) {
        callback.fail(error, text);
    }
}

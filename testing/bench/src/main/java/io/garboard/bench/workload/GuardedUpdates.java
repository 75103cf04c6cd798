package io.garboard.bench.workload;

import com.google.protobuf.ByteString;
import io.garboard.bench.load.Request;
import io.garboard.bench.load.Requests;
import io.garboard.bench.wire.RpcMethod;

/** Repeats kube-apiserver's update transaction. Each concurrent sender has its own key, so every compare succeeds. */
final class GuardedUpdates implements Requests {

    private final Keys keys;
    private final ByteString value;
    private final long[] revisions;

    GuardedUpdates(Session session) {
        keys = session.keys();
        value = Keys.value(session.seed(), session.valueSizeBytes());
        revisions = new long[session.inFlight()];
    }

    @Override
    public Request next(int slot) {
        return Request.of(RpcMethod.TXN, ApiServerTxns.put(keys.pod(Workloads.KEYS + slot), value, revisions[slot]));
    }

    @Override
    public void onResponse(int slot, byte[] buffer, int offset, int length) {
        revisions[slot] = ApiServerTxns.revisionOfSuccess(buffer, offset, length);
    }
}

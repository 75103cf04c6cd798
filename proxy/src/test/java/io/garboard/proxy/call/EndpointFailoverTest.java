package io.garboard.proxy.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import org.junit.jupiter.api.Test;

final class EndpointFailoverTest {

    private static final RequestOp LINEARIZABLE = Txns.range(RangeRequest.getDefaultInstance());
    private static final RequestOp SERIALIZABLE =
            Txns.range(RangeRequest.newBuilder().setSerializable(true).build());

    private static boolean covers(RequestOp success, RequestOp failure) {
        return EndpointFailover.covers(
                "etcdserverpb.KV/Txn",
                TxnRequest.newBuilder().addSuccess(success).addFailure(failure).build());
    }

    @Test
    void aTransactionFailsOverUnlessItIsReadLocally() {
        assertThat(covers(SERIALIZABLE, SERIALIZABLE)).isFalse();
        assertThat(covers(SERIALIZABLE, Txns.put(PutRequest.getDefaultInstance())))
                .isTrue();
        assertThat(covers(LINEARIZABLE, SERIALIZABLE)).isTrue();
        assertThat(covers(SERIALIZABLE, LINEARIZABLE)).isTrue();
    }
}

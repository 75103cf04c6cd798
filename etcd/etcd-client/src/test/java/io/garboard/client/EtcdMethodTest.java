package io.garboard.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.etcd.rpc.KVGrpc;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.rpc.ResponseOp;
import io.garboard.etcd.rpc.TxnResponse;
import io.garboard.etcd.txn.TxnNesting;
import org.junit.jupiter.api.Test;

class EtcdMethodTest {

    /** The transaction has been applied, so a proxy must not fail to read its result. */
    @Test
    void theResponseToTheDeepestWrappedTransactionIsRead() throws Exception {
        TxnResponse response = TxnResponse.newBuilder()
                .setHeader(ResponseHeader.getDefaultInstance())
                .build();
        for (int level = 0; level < TxnNesting.LEVELS_MAX + 3; level++) {
            response = TxnResponse.newBuilder()
                    .addResponses(ResponseOp.newBuilder().setResponseTxn(response))
                    .build();
        }

        assertThat(EtcdMethod.of(KVGrpc.getTxnMethod(), EtcdMethod.Kind.CHANGES).parse(response.toByteArray()))
                .isEqualTo(response);
    }
}

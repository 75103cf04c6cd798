package io.garboard.bench.workload;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.bench.load.WrongResponseException;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.rpc.TxnResponse;
import java.nio.ByteBuffer;

/**
 * Builds kube-apiserver's create, update and delete transactions. Each compares the key's mod revision with the
 * expected one (0: the key must not exist). If the comparison fails, update and delete read the key.
 */
final class ApiServerTxns {

    private ApiServerTxns() {}

    /** Builds an update or, if {@code revision} is 0, a create, which does not read the key on failure. */
    static TxnRequest put(ByteString key, ByteString value, long revision) {
        TxnRequest.Builder txn = guarded(key, revision)
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value)));
        return revision == 0 ? txn.build() : txn.addFailure(read(key)).build();
    }

    static TxnRequest delete(ByteString key, long revision) {
        return guarded(key, revision)
                .addSuccess(RequestOp.newBuilder()
                        .setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)))
                .addFailure(read(key))
                .build();
    }

    private static TxnRequest.Builder guarded(ByteString key, long revision) {
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.MOD)
                        .setModRevision(revision));
    }

    private static RequestOp read(ByteString key) {
        return RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder().setKey(key))
                .build();
    }

    /** Returns the revision in an encoded {@code TxnResponse}. Throws if the transaction's comparison failed. */
    static long revisionOfSuccess(byte[] buffer, int offset, int length) {
        try {
            TxnResponse response = TxnResponse.parser().parseFrom(ByteBuffer.wrap(buffer, offset, length));
            if (!response.getSucceeded() || response.getResponsesCount() != 1) {
                throw new WrongResponseException(
                        "a transaction's comparison failed, although its key has no other writer");
            }
            return response.getHeader().getRevision();
        } catch (InvalidProtocolBufferException e) {
            throw new WrongResponseException("the server's TxnResponse cannot be decoded: " + e.getMessage());
        }
    }
}

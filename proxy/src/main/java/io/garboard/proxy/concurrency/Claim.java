package io.garboard.proxy.concurrency;

import com.google.protobuf.ByteString;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.etcd.wire.TxnResponse;

/**
 * The key of one caller among the {@link Contenders}.
 *
 * <p>Calls with the same lease have the same key. A caller who was cut off comes again, maybe by another member, before the
 * first call has ended there. So each call puts the key, and may only delete it as long as no other has put it since: else
 * the end of the first call could take the lock from whoever got it by the second.
 *
 * @param createRevision decides whose turn it is
 * @param joined the answer by which the call has put the key
 */
record Claim(Contenders contenders, long lease, ByteString key, long createRevision, ResponseHeader joined) {

    /** @param response to {@link Contenders#join} */
    static Claim of(Contenders contenders, long lease, TxnResponse response) {
        KeyValue key =
                Contenders.rows(response.getResponses(1).getResponseRange()).get(0);
        return new Claim(contenders, lease, key.getKey(), key.getCreateRevision(), response.getHeader());
    }

    boolean isOf(KeyValue found) {
        return found.getCreateRevision() == createRevision && found.getKey().equals(key);
    }

    /** Deletes the key of a call that waits. */
    TxnRequest deletion() {
        return TxnRequest.newBuilder()
                .addCompare(Txns.unchanged(key, joined.getRevision()))
                .addSuccess(Txns.delete(key))
                .build();
    }

    /**
     * The same of a call that has found the key and has not looked who is before it. If it is the first, the caller may own
     * what he has asked for again: then it stays, until he asks once more or his lease ends.
     */
    TxnRequest deletionUnlessFirst() {
        return contenders
                .ifNoneBefore(createRevision)
                .addFailure(Txns.txn(deletion()))
                .build();
    }
}

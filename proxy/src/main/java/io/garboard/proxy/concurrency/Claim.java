package io.garboard.proxy.concurrency;

import com.google.protobuf.ByteString;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.etcd.wire.TxnResponse;

/**
 * The key that represents one caller in the queue of a lock or election; see {@link Contenders}.
 *
 * <p>Calls with the same lease share a key, and a disconnected client may retry, possibly on another member, before its
 * first call has ended. So each call puts the key, and deletes it only if no other call has put it since. Otherwise the
 * first call's cleanup could release the lock that the retry acquired.
 *
 * @param createRevision determines the caller's position in the queue
 * @param joined the response header of the transaction in which this call put the key
 */
record Claim(Contenders contenders, long lease, ByteString key, long createRevision, ResponseHeader joined) {

    /** @param response the result of the {@link Contenders#join} transaction */
    static Claim of(Contenders contenders, long lease, TxnResponse response) {
        KeyValue key =
                Contenders.rows(response.getResponses(1).getResponseRange()).get(0);
        return new Claim(contenders, lease, key.getKey(), key.getCreateRevision(), response.getHeader());
    }

    boolean isOf(KeyValue found) {
        return found.getCreateRevision() == createRevision && found.getKey().equals(key);
    }

    /** Returns a transaction that deletes the key, unless another call has put it since. */
    TxnRequest deletion() {
        return TxnRequest.newBuilder()
                .addCompare(Txns.unchanged(key, joined.getRevision()))
                .addSuccess(Txns.delete(key))
                .build();
    }

    /**
     * Like {@link #deletion}, but keeps the key if it is first in the queue. Used when the key already existed and its
     * position is not known yet, since the caller may already own the lock from an earlier call.
     */
    TxnRequest deletionUnlessFirst() {
        return contenders
                .ifNoneBefore(createRevision)
                .addFailure(Txns.txn(deletion()))
                .build();
    }
}

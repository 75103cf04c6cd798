package io.garboard.core.service;

import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.Compare.CompareResult;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;

/** A comparison that always holds, by which a member recognizes and logs the writes of {@code garboard undelete}. */
public final class UndeleteMark {
    private UndeleteMark() {}

    /** Returns the mark for a transaction that restores {@code key} as of a revision. It must be the first compare. */
    public static Compare of(ByteString key, long revision) {
        return Txns.version(key, CompareResult.GREATER, Long.MIN_VALUE + revision)
                .build();
    }

    /** Returns the revision that the transaction restores, or 0 if it has no undelete mark. */
    public static long revisionOf(TxnRequest request) {
        long version =
                request.getCompareCount() == 0 ? 0 : request.getCompare(0).getVersion();
        return version < Long.MIN_VALUE / 2 ? version - Long.MIN_VALUE : 0;
    }
}

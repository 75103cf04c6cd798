package io.garboard.core.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.mvcc.MvccStore;
import io.garboard.core.mvcc.ResponseBudget;
import io.garboard.core.row.CopyMark;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.spi.storage.StorageException;

/** Reads the {@link CopyMark}. */
public final class MigrationCopy {

    private MigrationCopy() {}

    /** Returns whether this cluster is the copy in a live migration, and not its source. Thread-safe. */
    public static boolean isCopy(MvccStore store, Headers headers)
            throws StorageException, InvalidProtocolBufferException {
        RangeRequest request = RangeRequest.newBuilder().setKey(CopyMark.KEY).build();
        for (ByteString row : store.range(request, headers, null, ResponseBudget.ofUnusedResponse())
                .value()
                .getKvsList()) {
            long own = headers.header(0).getClusterId();
            return !KeyValue.parseFrom(row).getValue().equals(CopyMark.valueOf(own));
        }
        return false;
    }
}

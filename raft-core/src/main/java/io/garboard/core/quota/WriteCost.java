package io.garboard.core.quota;

import io.garboard.core.command.Command;
import io.garboard.core.lease.Lessor;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import java.util.List;

/**
 * A generous estimate of the storage and heap that a command adds.
 *
 * @param storageBytes as etcd counts: 256 bytes for a put besides its key and value, 64 for a lease
 * @param heapBytes the growth of the key index and the leases
 */
public record WriteCost(long storageBytes, long heapBytes) {

    private static final WriteCost NONE = new WriteCost(0, 0);
    private static final WriteCost LEASE = new WriteCost(64, Lessor.LEASE_HEAP_BYTES);

    public static WriteCost of(Command command) {
        if (command.hasPut()) {
            return of(command.getPut());
        }
        return command.hasLeaseGrant() ? LEASE : of(command.getTxn());
    }

    private static WriteCost of(PutRequest put) {
        long keyBytes = put.getKey().size();
        return new WriteCost(256 + keyBytes + put.getValue().size(), 160 + keyBytes);
    }

    private static WriteCost of(TxnRequest txn) {
        WriteCost success = of(txn.getSuccessList());
        WriteCost failure = of(txn.getFailureList());
        return new WriteCost(
                Math.max(success.storageBytes, failure.storageBytes), Math.max(success.heapBytes, failure.heapBytes));
    }

    private static WriteCost of(List<RequestOp> branch) {
        long storageBytes = 0;
        long heapBytes = 0;
        for (RequestOp op : branch) {
            WriteCost cost =
                    op.hasRequestPut() ? of(op.getRequestPut()) : op.hasRequestTxn() ? of(op.getRequestTxn()) : NONE;
            storageBytes += cost.storageBytes;
            heapBytes += cost.heapBytes;
        }
        return new WriteCost(storageBytes, heapBytes);
    }

    public boolean isZero() {
        return storageBytes == 0;
    }
}

package io.garboard.core.apply;

import com.google.protobuf.ByteString;
import io.garboard.core.command.Command;
import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseRevokeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeRequest.SortOrder;
import io.garboard.etcd.rpc.RangeRequest.SortTarget;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.TxnNesting;
import java.util.HashSet;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Commands that pass all checks of a request's form and mean no good: they read everything, many times over, nest as deep
 * as a message may, compare everything, and carry every number there is.
 */
final class HostileCommands {

    /** So many messages within each other are read from a client, the request itself not counted. */
    private static final int MESSAGE_DEPTH_MAX = TxnNesting.MESSAGES_MAX;

    private static final int KEYS = 60;
    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    private final SplittableRandom random;
    /** Of the transaction that is being drawn: no key is put twice. */
    private final Set<ByteString> written = new HashSet<>();

    private boolean deletesAll;
    private int opsLeft;

    HostileCommands(SplittableRandom random) {
        this.random = random;
    }

    Command next(long revision) {
        Command.Builder command = Command.newBuilder();
        written.clear();
        deletesAll = oneIn(8);
        opsLeft = 300;
        return switch (random.nextInt(20)) {
            case 0 ->
                command.setCompaction(CompactionRequest.newBuilder()
                                .setRevision(number(revision))
                                .setPhysical(oneIn(2)))
                        .build();
            case 1, 2 ->
                command.setLeaseGrant(
                                LeaseGrantRequest.newBuilder().setID(lease()).setTTL(number(revision)))
                        .build();
            case 3 ->
                command.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(lease()))
                        .build();
            case 4 ->
                command.setAlarm(AlarmRequest.newBuilder()
                                .setActionValue(random.nextInt(-1, 5))
                                .setMemberID(number(revision))
                                .setAlarmValue(oneIn(2) ? random.nextInt(3, 9) : 0))
                        .build();
            case 5 -> command.setDeleteRange(delete()).build();
            case 6, 7, 8, 9, 10 -> command.setPut(put()).build();
            case 11 -> command.setTxn(nested(MESSAGE_DEPTH_MAX / 2)).build();
            default -> command.setTxn(txn(3, revision)).build();
        };
    }

    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    private ByteString key() {
        return ByteString.copyFromUtf8("k" + random.nextInt(KEYS));
    }

    private long lease() {
        return random.nextInt(-2, 5);
    }

    /** Any number, near the current revision more often than not. */
    private long number(long revision) {
        return switch (random.nextInt(8)) {
            case 0 -> random.nextLong();
            case 1 -> Long.MIN_VALUE;
            case 2 -> Long.MAX_VALUE;
            case 3 -> 0;
            default -> revision - random.nextInt(-2, 30);
        };
    }

    private ByteString rangeEnd() {
        return switch (random.nextInt(5)) {
            case 0 -> ByteString.EMPTY;
            case 1 -> key();
            default -> ALL;
        };
    }

    private PutRequest put() {
        PutRequest.Builder put = PutRequest.newBuilder().setKey(key()).setPrevKv(oneIn(2));
        if (oneIn(4)) {
            put.setIgnoreValue(true);
        } else {
            put.setValue(ByteString.copyFrom(new byte[oneIn(5) ? 20_000 : random.nextInt(300)]));
        }
        return oneIn(4)
                ? put.setIgnoreLease(true).build()
                : put.setLease(oneIn(3) ? lease() : 0).build();
    }

    private DeleteRangeRequest delete() {
        return DeleteRangeRequest.newBuilder()
                .setKey(key())
                .setRangeEnd(oneIn(6) ? ALL : ByteString.EMPTY)
                .setPrevKv(oneIn(2))
                .build();
    }

    private RangeRequest range(long revision) {
        return RangeRequest.newBuilder()
                .setKey(oneIn(3) ? key() : ALL)
                .setRangeEnd(rangeEnd())
                .setRevision(oneIn(3) ? number(revision) : 0)
                .setLimit(oneIn(3) ? number(3) : 0)
                .setKeysOnly(oneIn(4))
                .setCountOnly(oneIn(6))
                .setSortOrder(SortOrder.forNumber(random.nextInt(3)))
                .setSortTarget(SortTarget.forNumber(random.nextInt(5)))
                .setMinModRevision(oneIn(5) ? number(revision) : 0)
                .setMaxCreateRevision(oneIn(5) ? number(revision) : 0)
                .build();
    }

    private Compare compare(long revision) {
        Compare.Builder compare = Compare.newBuilder()
                .setKey(oneIn(3) ? key() : ALL)
                .setRangeEnd(rangeEnd())
                .setResultValue(random.nextInt(-1, 6))
                .setTargetValue(random.nextInt(-1, 7));
        switch (random.nextInt(4)) {
            case 0 -> compare.setVersion(number(1));
            case 1 -> compare.setModRevision(number(revision));
            case 2 -> compare.setLease(lease());
            default -> compare.setValue(ByteString.copyFrom(new byte[random.nextInt(3)]));
        }
        return compare.build();
    }

    private TxnRequest txn(int depth, long revision) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = random.nextInt(4); i > 0; i--) {
            txn.addCompare(compare(revision));
        }
        for (int i = random.nextInt(oneIn(4) ? 100 : 5); i > 0; i--) {
            txn.addSuccess(op(depth, revision));
        }
        for (int i = random.nextInt(5); i > 0; i--) {
            txn.addFailure(op(depth, revision));
        }
        return txn.build();
    }

    private RequestOp op(int depth, long revision) {
        RequestOp.Builder op = RequestOp.newBuilder();
        switch (opsLeft-- > 0 ? random.nextInt(6) : 5) {
            case 0, 1 -> {
                PutRequest put = put();
                if (written.add(put.getKey())) {
                    return op.setRequestPut(put).build();
                }
            }
            case 2 -> {
                DeleteRangeRequest delete = delete();
                // Everything from a key on may be deleted beside any put, a single key not.
                if (deletesAll || written.add(delete.getKey())) {
                    return op.setRequestDeleteRange(delete.toBuilder().setRangeEnd(deletesAll ? ALL : ByteString.EMPTY))
                            .build();
                }
            }
            case 3 -> {
                if (depth > 0) {
                    return op.setRequestTxn(txn(depth - 1, revision)).build();
                }
            }
            default -> {}
        }
        return op.setRequestRange(range(revision)).build();
    }

    /** One within the other. */
    private TxnRequest nested(int depth) {
        TxnRequest txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put()))
                .build();
        for (int i = 1; i < depth; i++) {
            txn = TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestTxn(txn))
                    .build();
        }
        return txn;
    }
}

package io.garboard.proxy.concurrency;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.Compare.CompareResult;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeRequest.SortOrder;
import io.garboard.etcd.rpc.RangeRequest.SortTarget;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.etcd.wire.RangeResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The owner and the waiters of one lock or election. Each has a key {@code NAME/LEASE}, with its lease id in
 * hexadecimal. The owner is the one whose key was created first.
 *
 * <p>Source: etcd's {@code client/v3/concurrency}. That package uses the same keys and rules, so its users and the
 * callers of this service exclude each other.
 *
 * @param name the name of the lock or election
 */
record Contenders(ByteString name) {

    private static final ByteString SLASH = ByteString.copyFromUtf8("/");
    /** The byte after '/', which ends the prefix range. */
    private static final ByteString AFTER_SLASH = ByteString.copyFromUtf8("0");

    /** Returns the inclusive start of the contenders' key range. */
    ByteString from() {
        return name.concat(SLASH);
    }

    /** Returns the exclusive end of the contenders' key range. */
    ByteString to() {
        return name.concat(AFTER_SLASH);
    }

    /** Returns the key of the contender with this lease. The id is formatted as a signed number, as in Go. */
    ByteString keyOf(long lease) {
        return from().concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
    }

    /**
     * Returns a transaction that puts the caller's key. An existing key keeps its queue position and its lease. The
     * transaction succeeds if the key is new. Its responses are the put, the key and the number of contenders.
     *
     * @param value null for no value, in which case an existing key keeps its own
     */
    TxnRequest join(long lease, @Nullable ByteString value) {
        ByteString key = keyOf(lease);
        PutRequest.Builder first = PutRequest.newBuilder().setKey(key).setLease(lease);
        PutRequest.Builder again = PutRequest.newBuilder().setKey(key).setIgnoreLease(true);
        if (value == null) {
            again.setIgnoreValue(true);
        } else {
            first.setValue(value);
            again.setValue(value);
        }
        List<RequestOp> reads = List.of(
                Txns.range(
                        RangeRequest.newBuilder().setKey(key).setKeysOnly(true).build()),
                Txns.range(all().setCountOnly(true).build()));
        return TxnRequest.newBuilder()
                .addCompare(Txns.createRevision(key, CompareResult.EQUAL, 0))
                .addSuccess(Txns.put(first.build()))
                .addAllSuccess(reads)
                .addFailure(Txns.put(again.build()))
                .addAllFailure(reads)
                .build();
    }

    /** Returns a request for the owner's key and value. */
    RangeRequest owner() {
        return all().setSortTarget(SortTarget.CREATE)
                .setSortOrder(SortOrder.ASCEND)
                .setLimit(1)
                .build();
    }

    /** Returns a request for the two newest keys created at or before this revision, newest first. */
    RangeRequest lastTwo(long createRevision) {
        return all().setSortTarget(SortTarget.CREATE)
                .setSortOrder(SortOrder.DESCEND)
                .setMaxCreateRevision(createRevision)
                .setLimit(2)
                .setKeysOnly(true)
                .build();
    }

    /** Starts a transaction that succeeds if there are contenders, and none has a key older than this revision. */
    TxnRequest.Builder ifNoneBefore(long createRevision) {
        return TxnRequest.newBuilder()
                .addCompare(Txns.createRevision(from(), CompareResult.GREATER, createRevision - 1)
                        .setRangeEnd(to()));
    }

    private RangeRequest.Builder all() {
        return RangeRequest.newBuilder().setKey(from()).setRangeEnd(to());
    }

    static List<KeyValue> rows(RangeResponse response) {
        return response.getKvsList().stream()
                .map(row -> parse(KeyValue.parser(), row))
                .toList();
    }

    static <T> T parse(Parser<T> parser, ByteString encoded) {
        try {
            return parser.parseFrom(encoded);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the member returned a malformed row or event", e);
        }
    }
}

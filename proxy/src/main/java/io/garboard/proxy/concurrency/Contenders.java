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
 * Those who own a lock or lead an election, and those who want to: each has a key {@code NAME/LEASE}, with the id of its
 * lease in hexadecimal digits. The one whose key was created first is the owner.
 *
 * <p>Source: etcd's {@code client/v3/concurrency}. Its clients have the same keys and rules, so they and the callers of this
 * server wait for each other.
 *
 * @param name of the lock or election
 */
record Contenders(ByteString name) {

    private static final ByteString SLASH = ByteString.copyFromUtf8("/");
    /** The next character. */
    private static final ByteString BEHIND_SLASH = ByteString.copyFromUtf8("0");

    /** Where their keys begin. */
    ByteString from() {
        return name.concat(SLASH);
    }

    /** Before which key they end. */
    ByteString to() {
        return name.concat(BEHIND_SLASH);
    }

    /** The id is signed, as Go prints it. */
    ByteString keyOf(long lease) {
        return from().concat(ByteString.copyFromUtf8(Long.toString(lease, 16)));
    }

    /**
     * Puts a key, or puts it again if it is there: then it keeps its place and its lease. Counts all of them.
     *
     * @param value null for none; then a key that is there keeps its own
     * @return a transaction that succeeds if the key is new, and answers with a put, the key and the count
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

    /** The owner's key and value. */
    RangeRequest owner() {
        return all().setSortTarget(SortTarget.CREATE)
                .setSortOrder(SortOrder.ASCEND)
                .setLimit(1)
                .build();
    }

    /** The last key that was created up to a revision, and the one before it. */
    RangeRequest lastTwo(long createRevision) {
        return all().setSortTarget(SortTarget.CREATE)
                .setSortOrder(SortOrder.DESCEND)
                .setMaxCreateRevision(createRevision)
                .setLimit(2)
                .setKeysOnly(true)
                .build();
    }

    /** Succeeds if no key was created before this revision. */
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

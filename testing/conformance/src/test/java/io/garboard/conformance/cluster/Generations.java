package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Large values that tell whether they are right: each follows from its key and its version. The hot keys change
 * together, so their version is the generation. The cold ones are written once, and make a list long.
 */
final class Generations {

    static final String PREFIX = "b/";
    static final int HOT_KEYS = 8;
    static final int KEYS = 160;
    static final RangeRequest ALL = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(PREFIX))
            .setRangeEnd(ByteString.copyFromUtf8("b0"))
            .build();

    private static final int VALUE_BYTES = 32 << 10;

    private Generations() {}

    static ByteString key(int number) {
        return ByteString.copyFromUtf8(PREFIX + (1_000 + number));
    }

    /** Writes this version of {@link #HOT_KEYS} keys from {@code first} on, if they have the version before it. */
    static TxnRequest write(int first, long version) {
        TxnRequest.Builder txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(key(first)).setVersion(version - 1));
        for (int i = first; i < first + HOT_KEYS; i++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestPut(PutRequest.newBuilder().setKey(key(i)).setValue(value(key(i), version))));
        }
        return txn.build();
    }

    private static ByteString value(ByteString key, long version) {
        byte[] value = new byte[VALUE_BYTES];
        new SplittableRandom(version << 32 ^ key.hashCode()).nextBytes(value);
        return ByteString.copyFrom(value);
    }

    static void check(KeyValue row, int number, long version) {
        assertThat(row.getKey().toStringUtf8() + " v" + row.getVersion())
                .isEqualTo(key(number).toStringUtf8() + " v" + version);
        assertThat(row.getValue().equals(value(row.getKey(), version)))
                .as("the value of %s at revision %d", row.getKey().toStringUtf8(), row.getModRevision())
                .isTrue();
    }

    /** @param acknowledged the last generation that was acknowledged before the list began */
    static void checkList(List<KeyValue> rows, long acknowledged) {
        assertThat(rows.size()).as("listed keys").isEqualTo(KEYS);
        long generation = rows.get(0).getVersion();
        assertThat(generation).as("listed generation").isGreaterThanOrEqualTo(acknowledged);
        for (int i = 0; i < KEYS; i++) {
            check(rows.get(i), i, i < HOT_KEYS ? generation : 1);
        }
    }
}

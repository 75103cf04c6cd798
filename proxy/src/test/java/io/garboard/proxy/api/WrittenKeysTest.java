package io.garboard.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class WrittenKeysTest {

    private static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

    /** Random transactions, beside a check that compares each key with each range. */
    @Test
    void overlapDetectionMatchesPairwiseComparison() {
        int refused = 0;
        for (long seed = 0; seed < 20_000; seed++) {
            List<RequestOp> branch = branch(new SplittableRandom(seed), 2);
            boolean writesTwice = WrittenKeys.of(branch) == null;
            assertThat(writesTwice).as("seed " + seed + ": " + branch).isEqualTo(Simple.of(branch) == null);
            refused += writesTwice ? 1 : 0;
        }
        assertThat(refused).isBetween(4_000, 16_000);
    }

    private static List<RequestOp> branch(SplittableRandom random, int depth) {
        List<RequestOp> ops = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            RequestOp.Builder op = RequestOp.newBuilder();
            switch (random.nextInt(depth > 0 ? 3 : 2)) {
                case 0 -> op.setRequestPut(PutRequest.newBuilder().setKey(key(random)));
                case 1 ->
                    op.setRequestDeleteRange(DeleteRangeRequest.newBuilder()
                            .setKey(key(random))
                            .setRangeEnd(random.nextInt(3) == 0 ? ByteString.EMPTY : key(random)));
                default ->
                    op.setRequestTxn(TxnRequest.newBuilder()
                            .addAllSuccess(branch(random, depth - 1))
                            .addAllFailure(branch(random, depth - 1)));
            }
            ops.add(op.build());
        }
        return ops;
    }

    /** One or two bytes, zeros among them. */
    private static ByteString key(SplittableRandom random) {
        byte[] key = new byte[1 + random.nextInt(2)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) random.nextInt(6);
        }
        return ByteString.copyFrom(key);
    }

    /** etcd's rules ({@code checkIntervals} in {@code v3rpc/key.go}), without a thought for time. */
    private record Simple(Set<ByteString> puts, List<DeleteRangeRequest> deletes) {

        static @Nullable Simple of(List<RequestOp> branch) {
            Simple all = new Simple(new HashSet<>(), new ArrayList<>());
            branch.stream()
                    .filter(RequestOp::hasRequestDeleteRange)
                    .forEach(op -> all.deletes.add(op.getRequestDeleteRange()));
            for (RequestOp op : branch) {
                if (op.hasRequestTxn()) {
                    Simple then = of(op.getRequestTxn().getSuccessList());
                    Simple otherwise = of(op.getRequestTxn().getFailureList());
                    if (then == null || otherwise == null) {
                        return null;
                    }
                    Set<ByteString> nested = new HashSet<>(then.puts);
                    nested.addAll(otherwise.puts);
                    for (ByteString key : nested) {
                        if (!all.add(key)) {
                            return null;
                        }
                    }
                    all.deletes.addAll(then.deletes);
                    all.deletes.addAll(otherwise.deletes);
                }
            }
            for (RequestOp op : branch) {
                if (op.hasRequestPut() && !all.add(op.getRequestPut().getKey())) {
                    return null;
                }
            }
            return all;
        }

        private boolean add(ByteString key) {
            return deletes.stream().noneMatch(range -> contains(range, key)) && puts.add(key);
        }

        private static boolean contains(DeleteRangeRequest range, ByteString key) {
            return range.getRangeEnd().isEmpty()
                    ? key.equals(range.getKey())
                    : ORDER.compare(key, range.getKey()) >= 0 && ORDER.compare(key, range.getRangeEnd()) < 0;
        }
    }
}

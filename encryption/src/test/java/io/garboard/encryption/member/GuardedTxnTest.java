package io.garboard.encryption.member;

import static io.garboard.core.service.RequestContext.INTERNAL;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Caller;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.encryption.cipher.ValueCipher;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.Compare.CompareResult;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.ResponseOp;
import io.garboard.etcd.wire.TxnResponse;
import io.garboard.spi.encryption.KeyServiceException;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Many clients compare the value of one encrypted key at once. The store answers its requests in order. */
class GuardedTxnTest implements EncryptionRules.Source {

    private static final ByteString KEY = ByteString.copyFromUtf8("/secrets/a");
    private static final int CLIENTS = 300;

    private final EncryptionRules rules = new EncryptionRules(
            EncryptionState.newBuilder()
                    .setVersion(1)
                    .addSecretPrefixes(ByteString.copyFromUtf8("/secrets/"))
                    .build(),
            KeyPrefixes.NONE,
            new FakeKeyringSource(1),
            () -> null,
            new ValueCipher(new SecureRandom()),
            new EncryptionMetrics());
    private final OneKey store = new OneKey();
    private final EncryptedKv kv = new EncryptedKv(store, this);
    private final List<RequestContext> contexts = new ArrayList<>();
    private final List<Outcome<TxnResponse>> outcomes = new ArrayList<>();

    GuardedTxnTest() throws KeyServiceException {
        PutRequest.Builder put = PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFromUtf8("open"));
        kv.put(INTERNAL, put.build(), new Outcome<>());
    }

    @Override
    public EncryptionRules current() {
        return rules;
    }

    @Override
    public void retryLater(int attempt, Runnable retry) {
        throw new IllegalStateException("the keys are there");
    }

    private void send(int clients, CompareResult result, String value) {
        for (int i = 0; i < clients; i++) {
            RequestContext context = new RequestContext(i, new Caller("", "", Set.of()), Long.MAX_VALUE);
            Outcome<TxnResponse> outcome = new Outcome<>();
            contexts.add(context);
            outcomes.add(outcome);
            kv.txn(
                    context,
                    TxnRequest.newBuilder()
                            .addCompare(Compare.newBuilder()
                                    .setKey(KEY)
                                    .setTarget(Compare.CompareTarget.VALUE)
                                    .setResult(result)
                                    .setValue(ByteString.copyFromUtf8(value)))
                            .addSuccess(Txns.put(KEY, ByteString.copyFromUtf8("client " + i)))
                            .build(),
                    outcome);
        }
    }

    private long succeeded() {
        return outcomes.stream()
                .filter(outcome -> outcome.error == null && outcome.response().getSucceeded())
                .count();
    }

    @Test
    void writersOfOneKeyNeedThreeAttemptsEach() {
        send(CLIENTS, CompareResult.NOT_EQUAL, "closed");
        store.answer(Integer.MAX_VALUE);

        assertThat(succeeded()).isEqualTo(CLIENTS);
        assertThat(store.row.getModRevision()).isEqualTo(1 + CLIENTS);
        assertThat(store.requests).isLessThanOrEqualTo(2 * 3 * CLIENTS);
    }

    @Test
    void theLosersOfACompareAndSwapDoNotWaitForEachOther() {
        send(CLIENTS, CompareResult.EQUAL, "open");
        store.answer(4);

        assertThat(outcomes).allMatch(outcome -> !outcome.isOpen() && outcome.error == null);
        assertThat(succeeded()).isOne();
    }

    @Test
    void clientsThatHaveLeftPassTheirTurnsOn() {
        send(10_000, CompareResult.NOT_EQUAL, "closed");
        store.answer(4);
        contexts.subList(3, 9_999).forEach(RequestContext::end);
        store.answer(Integer.MAX_VALUE);

        assertThat(outcomes.subList(3, 9_999)).allMatch(outcome -> outcome.error == EtcdError.REQUEST_CANCELED);
        assertThat(succeeded()).isEqualTo(4);
    }

    @Test
    void anAttemptThatFailsOrRestartsPassesItsTurnOn() {
        send(CLIENTS, CompareResult.NOT_EQUAL, "closed");
        store.answer(4);
        store.waiting.remove().callback.fail(EtcdError.TIMEOUT);
        store.waiting.remove().callback.succeed(TxnResponse.getDefaultInstance());
        store.answer(1);
        store.waiting.remove().callback.fail(EtcdError.ENCRYPTION_CHANGED);
        store.answer(Integer.MAX_VALUE);

        assertThat(outcomes.subList(2, 4))
                .map(outcome -> outcome.error)
                .containsExactly(EtcdError.TIMEOUT, EtcdError.VALUE_UNREADABLE);
        assertThat(succeeded()).isEqualTo(CLIENTS - 2);
    }

    private record Request(TxnRequest txn, ResponseCallback<TxnResponse> callback) {}

    private static final class OneKey implements KvService {
        final Queue<Request> waiting = new ArrayDeque<>();
        KeyValue row = KeyValue.newBuilder().setKey(KEY).build();
        int requests;

        /** In each round, answers the requests that have arrived before it. */
        void answer(int roundsMax) {
            for (int round = 0; round < roundsMax && !waiting.isEmpty(); round++) {
                for (int i = waiting.size(); i > 0; i--) {
                    Request request = waiting.remove();
                    request.callback.succeed(apply(request.txn));
                }
            }
        }

        private TxnResponse apply(TxnRequest txn) {
            // The comparison that never holds is the only other kind.
            if (!txn.getCompareList().stream().allMatch(Txns.unchanged(KEY, row.getModRevision())::equals)) {
                return TxnResponse.getDefaultInstance();
            }
            ResponseOp.Builder result = ResponseOp.newBuilder();
            switch (txn.getSuccess(0).getRequestCase()) {
                case REQUEST_RANGE -> result.getResponseRangeBuilder().addKvs(row.toByteString());
                case REQUEST_TXN ->
                    result.setResponseTxn(apply(txn.getSuccess(0).getRequestTxn()));
                default -> put(INTERNAL, txn.getSuccess(0).getRequestPut(), ResponseCallback.ignore());
            }
            return TxnResponse.newBuilder()
                    .setSucceeded(true)
                    .addResponses(result)
                    .build();
        }

        @Override
        public void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback) {
            assertThat(TextFormat.printer().printToString(request)).doesNotContain("open", "closed", "client");
            requests++;
            waiting.add(new Request(request, callback));
        }

        @Override
        public void put(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback) {
            row = row.toBuilder()
                    .setValue(request.getValue())
                    .setModRevision(row.getModRevision() + 1)
                    .build();
        }

        @Override
        public void range(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void deleteRange(
                RequestContext context, DeleteRangeRequest request, ResponseCallback<DeleteRangeResponse> callback) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void compact(
                RequestContext context, CompactionRequest request, ResponseCallback<CompactionResponse> callback) {
            throw new UnsupportedOperationException();
        }
    }
}

package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.ResponseBuffer;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.encryption.cipher.ValueCipher.Decryptor;
import io.garboard.encryption.member.EncryptionRules.UnusableValueException;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A KV service decorator that encrypts the values of secret keys in requests and decrypts them in responses. Requests
 * that involve no such key pass through unchanged.
 */
final class EncryptedKv implements KvService {

    private final KvService inner;
    private final EncryptionRules.Source rules;
    private final KeyTurns turns = new KeyTurns();

    EncryptedKv(KvService inner, EncryptionRules.Source rules) {
        this.inner = inner;
        this.rules = rules;
    }

    @Override
    public void put(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback) {
        put(context, request, callback, 0);
    }

    private void put(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback, int tries) {
        EncryptionRules now = rules.current();
        PutCall call = new PutCall(context, request, callback, tries);
        ByteString exposed = HeldWrite.exposedKey(request, now);
        if (exposed != null) {
            new HeldWrite(exposed, call, rules).start(inner);
        } else if (!call.involvesSecrets(now)) {
            call.sendPlain(now);
        } else if (request.getIgnoreValue() && now.isReencrypting()) {
            // ignore_value keeps the stored value, which must be read and re-encrypted. That needs a transaction.
            TxnRequest alone =
                    TxnRequest.newBuilder().addSuccess(Txns.put(request)).build();
            txn(context, alone, callback.map(Txns::onlyPut), tries);
        } else {
            call.sendEncrypted();
        }
    }

    private final class PutCall extends EncryptedCall<PutRequest, PutResponse> {

        PutCall(RequestContext context, PutRequest request, ResponseCallback<PutResponse> callback, int tries) {
            super(context, request, rules, callback, tries);
        }

        @Override
        boolean involvesSecrets(EncryptionRules now) {
            return now.isSecret(request.getKey()) || now.mayBeEncrypted(request.getKey());
        }

        @Override
        PutRequest encrypt(EncryptionRules now) throws UnusableValueException {
            return EncryptedKv.encrypt(request, now);
        }

        @Override
        void send(PutRequest sent) {
            inner.put(context, sent, this);
        }

        @Override
        PutResponse decrypt(PutResponse response, EncryptionRules now) throws UnusableValueException {
            return EncryptedKv.decrypt(response, now);
        }

        @Override
        void restart(int nextTries) {
            put(context, request, callback, nextTries);
        }
    }

    @Override
    public void range(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback) {
        new RangeCall(context, request, null, callback).start();
    }

    @Override
    public void range(
            RequestContext context,
            RangeRequest request,
            ResponseBuffer buffer,
            ResponseCallback<RangeResponse> callback) {
        range(new RangeCall(context, request, buffer, callback), buffer);
    }

    private void range(RangeCall call, ResponseBuffer buffer) {
        EncryptionRules now = rules.current();
        if (!call.involvesSecrets(now)) {
            call.sendPlain(now);
        } else if (SortByValue.of(call.request) == null) {
            DecryptingBuffer rows = new DecryptingBuffer(buffer, now);
            inner.range(call.context, call.request, rows, rows.callbackFor(call, rules, () -> range(call, buffer)));
        } else {
            call.sendEncrypted();
        }
    }

    private final class RangeCall extends EncryptedCall<RangeRequest, RangeResponse> {

        private final @Nullable ResponseBuffer buffer;
        private @Nullable SortByValue sort;

        RangeCall(
                RequestContext context,
                RangeRequest request,
                @Nullable ResponseBuffer buffer,
                ResponseCallback<RangeResponse> callback) {
            super(context, request, rules, callback, 0);
            this.buffer = buffer;
        }

        @Override
        boolean involvesSecrets(EncryptionRules now) {
            boolean needsValues = !request.getCountOnly()
                    && (!request.getKeysOnly() || request.getSortTarget() == RangeRequest.SortTarget.VALUE);
            return now.mayBeEncrypted(request.getKey(), request.getRangeEnd()) && needsValues;
        }

        @Override
        RangeRequest encrypt(EncryptionRules now) {
            sort = SortByValue.of(request);
            return sort == null ? request : sort.request();
        }

        @Override
        void send(RangeRequest sent) {
            if (buffer != null && isPlain()) {
                inner.range(context, sent, buffer, this);
            } else {
                inner.range(context, sent, this);
            }
        }

        @Override
        RangeResponse decrypt(RangeResponse response, EncryptionRules now) throws UnusableValueException {
            RangeResponse plain = EncryptedKv.decrypt(response, now);
            return sort == null ? plain : sort.apply(plain);
        }

        @Override
        boolean isLong(RangeResponse response) {
            return response.getKvsCount() > SHORT_ROWS_MAX;
        }

        @Override
        boolean readAgain(EncryptionRules now) {
            if (buffer != null) {
                buffer.clear();
                range(context, request, buffer, callback);
            } else {
                range(context, request, callback);
            }
            return true;
        }
    }

    @Override
    public void deleteRange(
            RequestContext context, DeleteRangeRequest request, ResponseCallback<DeleteRangeResponse> callback) {
        if (!request.getPrevKv()) {
            inner.deleteRange(context, request, callback);
            return;
        }
        new DeleteCall(context, request, callback).start();
    }

    private final class DeleteCall extends EncryptedCall<DeleteRangeRequest, DeleteRangeResponse> {

        DeleteCall(RequestContext context, DeleteRangeRequest request, ResponseCallback<DeleteRangeResponse> callback) {
            super(context, request, rules, callback, 0);
        }

        @Override
        boolean involvesSecrets(EncryptionRules now) {
            return now.mayBeEncrypted(request.getKey(), request.getRangeEnd());
        }

        @Override
        DeleteRangeRequest encrypt(EncryptionRules now) {
            return request;
        }

        @Override
        void send(DeleteRangeRequest sent) {
            inner.deleteRange(context, sent, this);
        }

        @Override
        DeleteRangeResponse decrypt(DeleteRangeResponse response, EncryptionRules now) throws UnusableValueException {
            return EncryptedKv.decrypt(response, now);
        }
    }

    @Override
    public void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback) {
        txn(context, request, callback, 0);
    }

    private void txn(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback, int tries) {
        EncryptionRules now = rules.current();
        TxnCall call = new TxnCall(context, request, callback, tries);
        ByteString exposed = HeldWrite.exposedKey(request, now);
        if (exposed != null) {
            new HeldWrite(exposed, call, rules).start(inner);
        } else if (!call.involvesSecrets(now)) {
            call.sendPlain(now);
        } else if (TxnEncryption.dependsOnValues(request, now)) {
            new GuardedTxn(call, inner, rules, turns).start();
        } else {
            call.sendEncrypted();
        }
    }

    private final class TxnCall extends EncryptedCall<TxnRequest, TxnResponse> {

        TxnCall(RequestContext context, TxnRequest request, ResponseCallback<TxnResponse> callback, int tries) {
            super(context, request, rules, callback, tries);
        }

        @Override
        boolean involvesSecrets(EncryptionRules now) {
            return !now.isOff() && TxnEncryption.touches(request, now);
        }

        @Override
        TxnRequest encrypt(EncryptionRules now) throws UnusableValueException {
            return TxnEncryption.encrypt(request, now);
        }

        @Override
        void send(TxnRequest sent) {
            inner.txn(context, sent, this);
        }

        @Override
        TxnResponse decrypt(TxnResponse response, EncryptionRules now) throws UnusableValueException {
            return TxnEncryption.decrypt(request, response, now);
        }

        /**
         * Repeats a read-only transaction that may have compared ciphertext. If it wrote, it would have been refused.
         */
        @Override
        boolean readAgain(EncryptionRules now) {
            boolean decided = KvService.isReadOnly(request) && TxnEncryption.dependsOnValues(request, now);
            if (decided) {
                restart(tries);
            }
            return decided;
        }

        @Override
        void restart(int nextTries) {
            txn(context, request, callback, nextTries);
        }
    }

    @Override
    public boolean countsByScanning() {
        return inner.countsByScanning();
    }

    @Override
    public void compact(
            RequestContext context, CompactionRequest request, ResponseCallback<CompactionResponse> callback) {
        inner.compact(context, request, callback);
    }

    static PutRequest encrypt(PutRequest request, EncryptionRules rules) throws UnusableValueException {
        if (request.getIgnoreValue() || !rules.isSecret(request.getKey())) {
            return request;
        }
        return request.toBuilder()
                .setValue(rules.encrypt(request.getKey(), request.getValue()))
                .build();
    }

    @SuppressWarnings("ReferenceEquality") // identity shows that nothing was decrypted
    static PutResponse decrypt(PutResponse response, EncryptionRules rules) throws UnusableValueException {
        if (!response.hasPrevKv()) {
            return response;
        }
        ByteString row = decrypt(response.getPrevKv(), new KeyValueRow(), rules);
        return row == response.getPrevKv()
                ? response
                : response.toBuilder().setPrevKv(row).build();
    }

    @SuppressWarnings("ReferenceEquality") // detects that no row was encrypted
    static RangeResponse decrypt(RangeResponse response, EncryptionRules rules) throws UnusableValueException {
        List<ByteString> rows = decrypt(response.getKvsList(), rules);
        return rows == response.getKvsList()
                ? response
                : response.toBuilder().clearKvs().addAllKvs(rows).build();
    }

    @SuppressWarnings("ReferenceEquality") // detects that no row was encrypted
    static DeleteRangeResponse decrypt(DeleteRangeResponse response, EncryptionRules rules)
            throws UnusableValueException {
        List<ByteString> rows = decrypt(response.getPrevKvsList(), rules);
        return rows == response.getPrevKvsList()
                ? response
                : response.toBuilder().clearPrevKvs().addAllPrevKvs(rows).build();
    }

    /** Returns the decrypted rows, or the same list instance if none is encrypted. */
    @SuppressWarnings("ReferenceEquality") // identity shows that nothing was decrypted
    private static List<ByteString> decrypt(List<ByteString> rows, EncryptionRules rules)
            throws UnusableValueException {
        KeyValueRow view = new KeyValueRow();
        List<ByteString> plain = rows;
        try (Decryptor decryptor = rules.decryptor()) {
            for (int i = 0; i < rows.size(); i++) {
                ByteString row = decrypt(rows.get(i), view, rules, decryptor);
                if (plain == rows && row != rows.get(i)) {
                    plain = new ArrayList<>(rows.size());
                    plain.addAll(rows.subList(0, i));
                }
                if (plain != rows) {
                    plain.add(row);
                }
            }
        }
        return plain;
    }

    /** Returns the decrypted row, or the same instance if it is not encrypted. */
    static ByteString decrypt(ByteString row, KeyValueRow view, EncryptionRules rules) throws UnusableValueException {
        try (Decryptor decryptor = rules.decryptor()) {
            return decrypt(row, view, rules, decryptor);
        }
    }

    private static ByteString decrypt(ByteString row, KeyValueRow view, EncryptionRules rules, Decryptor decryptor)
            throws UnusableValueException {
        byte[] plain = rules.decrypt(view.read(row), decryptor);
        return plain == null ? row : UnsafeByteOperations.unsafeWrap(plain);
    }
}

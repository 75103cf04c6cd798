package io.garboard.encryption.member;

import io.garboard.encryption.member.EncryptionRules.UnusableValueException;
import io.garboard.etcd.rpc.Compare;
import io.garboard.etcd.rpc.Compare.CompareTarget;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.txn.Txns;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.ResponseOp;
import io.garboard.etcd.wire.TxnResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Finds the encrypted values that a transaction involves, at any depth, and converts its request and response. */
final class TxnEncryption {

    private TxnEncryption() {}

    /** Whether any operation or comparison of the transaction writes or reads a value that may be encrypted. */
    static boolean touches(TxnRequest request, EncryptionRules rules) {
        for (Compare compare : request.getCompareList()) {
            if (comparesSecret(compare, rules)) {
                return true;
            }
        }
        return touches(request.getSuccessList(), rules) || touches(request.getFailureList(), rules);
    }

    private static boolean touches(List<RequestOp> branch, EncryptionRules rules) {
        for (RequestOp op : branch) {
            boolean touched = switch (op.getRequestCase()) {
                case REQUEST_RANGE -> {
                    RangeRequest range = op.getRequestRange();
                    yield rules.mayBeEncrypted(range.getKey(), range.getRangeEnd());
                }
                case REQUEST_PUT -> {
                    PutRequest put = op.getRequestPut();
                    yield rules.isSecret(put.getKey()) || rules.mayBeEncrypted(put.getKey());
                }
                case REQUEST_DELETE_RANGE -> {
                    DeleteRangeRequest delete = op.getRequestDeleteRange();
                    yield delete.getPrevKv() && rules.mayBeEncrypted(delete.getKey(), delete.getRangeEnd());
                }
                case REQUEST_TXN -> touches(op.getRequestTxn(), rules);
                case REQUEST_NOT_SET -> false;
            };
            if (touched) {
                return true;
            }
        }
        return false;
    }

    /** Whether executing the transaction needs the plaintext of stored values, which the state machine lacks. */
    static boolean dependsOnValues(TxnRequest request, EncryptionRules rules) {
        for (Compare compare : request.getCompareList()) {
            if (comparesSecret(compare, rules)) {
                return true;
            }
        }
        return dependsOnValues(request.getSuccessList(), rules) || dependsOnValues(request.getFailureList(), rules);
    }

    private static boolean dependsOnValues(List<RequestOp> branch, EncryptionRules rules) {
        for (RequestOp op : branch) {
            if (op.hasRequestTxn() && dependsOnValues(op.getRequestTxn(), rules)) {
                return true;
            }
            if (op.hasRequestPut() && mustRewriteValue(op.getRequestPut(), rules)) {
                return true;
            }
        }
        return false;
    }

    static boolean comparesSecret(Compare compare, EncryptionRules rules) {
        return compare.getTarget() == CompareTarget.VALUE
                && rules.mayBeEncrypted(compare.getKey(), compare.getRangeEnd());
    }

    /**
     * Whether an {@code ignore_value} put must write its value explicitly. During re-encryption it would otherwise copy
     * an old ciphertext to a new revision, which the re-encryption does not scan.
     */
    static boolean mustRewriteValue(PutRequest put, EncryptionRules rules) {
        return put.getIgnoreValue() && rules.isReencrypting() && rules.mayBeEncrypted(put.getKey());
    }

    /** Returns the transaction with the values of secret keys encrypted. Comparisons are left to the caller. */
    static TxnRequest encrypt(TxnRequest request, EncryptionRules rules) throws UnusableValueException {
        return request.toBuilder()
                .clearSuccess()
                .addAllSuccess(encrypt(request.getSuccessList(), rules))
                .clearFailure()
                .addAllFailure(encrypt(request.getFailureList(), rules))
                .build();
    }

    private static List<RequestOp> encrypt(List<RequestOp> branch, EncryptionRules rules)
            throws UnusableValueException {
        List<RequestOp> encrypted = new ArrayList<>(branch.size());
        for (RequestOp op : branch) {
            encrypted.add(
                    switch (op.getRequestCase()) {
                        case REQUEST_PUT -> Txns.put(EncryptedKv.encrypt(op.getRequestPut(), rules));
                        case REQUEST_TXN -> Txns.txn(encrypt(op.getRequestTxn(), rules));
                        case REQUEST_RANGE -> {
                            SortByValue sort = sort(op.getRequestRange(), rules);
                            yield sort == null ? op : Txns.range(sort.request());
                        }
                        case REQUEST_DELETE_RANGE, REQUEST_NOT_SET -> op;
                    });
        }
        return encrypted;
    }

    /** Returns the sort to apply after decryption, or null if the store can sort the range itself. */
    private static @Nullable SortByValue sort(RangeRequest range, EncryptionRules rules) {
        return rules.mayBeEncrypted(range.getKey(), range.getRangeEnd()) ? SortByValue.of(range) : null;
    }

    /** Returns the response with its values decrypted. {@code request} must be the client's original request. */
    static TxnResponse decrypt(TxnRequest request, TxnResponse response, EncryptionRules rules)
            throws UnusableValueException {
        List<RequestOp> branch = response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
        TxnResponse.Builder plain = response.toBuilder().clearResponses();
        for (int i = 0; i < response.getResponsesCount(); i++) {
            plain.addResponses(decrypt(branch.get(i), response.getResponses(i), rules));
        }
        return plain.build();
    }

    private static ResponseOp decrypt(RequestOp request, ResponseOp response, EncryptionRules rules)
            throws UnusableValueException {
        ResponseOp.Builder plain = ResponseOp.newBuilder();
        switch (response.getResponseCase()) {
            case RESPONSE_RANGE -> {
                SortByValue sort = sort(request.getRequestRange(), rules);
                if (sort == null && request.getRequestRange().getKeysOnly()) {
                    return response;
                }
                RangeResponse range = EncryptedKv.decrypt(response.getResponseRange(), rules);
                plain.setResponseRange(sort == null ? range : sort.apply(range));
            }
            case RESPONSE_PUT -> plain.setResponsePut(EncryptedKv.decrypt(response.getResponsePut(), rules));
            case RESPONSE_DELETE_RANGE ->
                plain.setResponseDeleteRange(EncryptedKv.decrypt(response.getResponseDeleteRange(), rules));
            case RESPONSE_TXN ->
                plain.setResponseTxn(decrypt(request.getRequestTxn(), response.getResponseTxn(), rules));
            case RESPONSE_NOT_SET -> {
                return response;
            }
        }
        return plain.build();
    }
}

package io.garboard.etcdproxy.encryption;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.garboard.encryption.cipher.CiphertextHeader;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.wire.ResponseOp;
import io.garboard.etcd.wire.TxnResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Finds values that are still encrypted after decryption, because their keyring is gone. Copies no value. */
final class Ciphertexts {

    private Ciphertexts() {}

    static boolean inRow(ByteString row) {
        return CiphertextHeader.of(field(row, KeyValue.VALUE_FIELD_NUMBER)) != null;
    }

    static boolean inRows(List<ByteString> rows) {
        for (ByteString row : rows) {
            if (inRow(row)) {
                return true;
            }
        }
        return false;
    }

    static boolean inEvent(ByteString event) {
        return inRow(field(event, Event.KV_FIELD_NUMBER)) || inRow(field(event, Event.PREV_KV_FIELD_NUMBER));
    }

    static boolean inTxn(TxnResponse response) {
        for (ResponseOp result : response.getResponsesList()) {
            boolean found = switch (result.getResponseCase()) {
                case RESPONSE_RANGE -> inRows(result.getResponseRange().getKvsList());
                case RESPONSE_PUT -> inRow(result.getResponsePut().getPrevKv());
                case RESPONSE_DELETE_RANGE ->
                    inRows(result.getResponseDeleteRange().getPrevKvsList());
                case RESPONSE_TXN -> inTxn(result.getResponseTxn());
                case RESPONSE_NOT_SET -> false;
            };
            if (found) {
                return true;
            }
        }
        return false;
    }

    /** A length-delimited field of an encoded message; empty if it is not set. */
    private static ByteString field(ByteString message, int number) {
        CodedInputStream in = message.newCodedInput();
        in.enableAliasing(true);
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                if (WireFormat.getTagFieldNumber(tag) == number) {
                    return in.readBytes();
                }
                in.skipField(tag);
            }
            return ByteString.EMPTY;
        } catch (IOException e) {
            throw new UncheckedIOException("the upstream sent a malformed row", e);
        }
    }
}

package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.encryption.member.EncryptionRules.UnusableValueException;
import java.io.IOException;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/** Decrypts encoded {@code mvccpb.Event}s ({@code type} = 1, {@code kv} = 2, {@code prev_kv} = 3). */
final class EventDecryptor {

    private static final int TYPE_TAG = 0x08;
    private static final int KV_TAG = 0x12;
    private static final int PREV_KV_TAG = 0x1a;

    private EventDecryptor() {}

    /** Returns the decrypted event, the same instance if it has no encrypted value, or null while a row is read. */
    @SuppressWarnings("ReferenceEquality") // identity shows that nothing was decrypted
    static @Nullable ByteString decrypt(ByteString event, EncryptionRules rules, EventRows rows)
            throws UnusableValueException {
        int type = 0;
        ByteString row = null;
        ByteString previous = null;
        CodedInputStream in = event.newCodedInput();
        in.enableAliasing(true);
        try {
            for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
                switch (tag) {
                    case TYPE_TAG -> type = in.readEnum();
                    case KV_TAG -> row = in.readBytes();
                    case PREV_KV_TAG -> previous = in.readBytes();
                    default -> in.skipField(tag);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("an event is malformed", e);
        }
        if (row == null) {
            return event;
        }
        // Skip the row of a DELETE event: its empty value would be rejected as unencrypted.
        ByteString plainRow = type != 0 ? row : rows.decrypt(row, rules);
        if (plainRow == null) {
            plainRow = rows.readAgain(row, 0);
        }
        ByteString plainPrevious = previous == null ? null : rows.decrypt(previous, rules);
        if (previous != null && plainPrevious == null) {
            plainPrevious = rows.readAgain(row, 1);
        }
        if (plainRow == null || (previous != null && plainPrevious == null)) {
            return null;
        }
        return plainRow == row && plainPrevious == previous ? event : encode(type, plainRow, plainPrevious);
    }

    private static ByteString encode(int type, @Nullable ByteString row, @Nullable ByteString previous) {
        int size = (type == 0 ? 0 : CodedOutputStream.computeEnumSize(1, type))
                + (row == null ? 0 : CodedOutputStream.computeBytesSize(2, row))
                + (previous == null ? 0 : CodedOutputStream.computeBytesSize(3, previous));
        byte[] bytes = new byte[size];
        try {
            CodedOutputStream out = CodedOutputStream.newInstance(bytes);
            if (type != 0) {
                out.writeEnum(1, type);
            }
            if (row != null) {
                out.writeBytes(2, row);
            }
            if (previous != null) {
                out.writeBytes(3, previous);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("writing to an array cannot fail", e);
        }
        return UnsafeByteOperations.unsafeWrap(bytes);
    }
}

package io.garboard.etcdproxy.encryption;

import com.google.protobuf.UnsafeByteOperations;
import io.garboard.core.row.ResponseBuffer;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Checks the rows of a range response for values that are still encrypted. Confined to one thread at a time. */
final class CheckedRows implements ResponseBuffer {
    private final ResponseBuffer target;

    /** The last row's buffer, not checked yet. The caller fills it before its next call to this object. */
    private @Nullable ByteBuffer unchecked;

    private boolean found;

    CheckedRows(ResponseBuffer target) {
        this.target = target;
    }

    @Override
    public ByteBuffer room(int sizeBytes) {
        check();
        ByteBuffer room = target.room(sizeBytes);
        unchecked = room.slice(room.position(), sizeBytes);
        return room;
    }

    @Override
    public void take(ByteBuffer memory, int offset, int sizeBytes) {
        check();
        unchecked = memory.slice(offset, sizeBytes);
        check();
        target.take(memory, offset, sizeBytes);
    }

    @Override
    public void clear() {
        unchecked = null;
        found = false;
        target.clear();
    }

    boolean hasCiphertext() {
        check();
        return found;
    }

    private void check() {
        if (unchecked != null) {
            found |= Ciphertexts.inRow(UnsafeByteOperations.unsafeWrap(unchecked));
            unchecked = null;
        }
    }
}

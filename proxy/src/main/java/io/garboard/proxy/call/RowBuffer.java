package io.garboard.proxy.call;

import com.google.protobuf.ByteString;
import io.garboard.core.row.ResponseBuffer;

/**
 * Accepts any number of rows in bounded memory. It keeps the first rows (at least one), and drops the rest after
 * counting their size, which a message's length prefix needs. The caller reads the dropped rows again later.
 */
public interface RowBuffer extends ResponseBuffer {

    /** Makes the buffer keep rows until they reach this size, regardless of free memory. Call before the first row. */
    void keepUpTo(int bytes);

    int keptRows();

    /** Returns the size of the kept rows, as encoded in a response. */
    long keptBytes();

    ByteString lastKeptKey();

    long droppedRows();

    long droppedBytes();

    /** Adds an encoded row. */
    default void add(ByteString row) {
        take(row.asReadOnlyByteBuffer().slice(), 0, row.size());
    }
}

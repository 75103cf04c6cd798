package io.garboard.proxy.call;

import com.google.protobuf.ByteString;
import io.garboard.core.row.ResponseBuffer;

/**
 * Accepts any number of rows in bounded memory: it keeps the first rows, at least one, and only measures the rest. The
 * total size suffices to start a message. The dropped rows are read again once the kept ones are sent.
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

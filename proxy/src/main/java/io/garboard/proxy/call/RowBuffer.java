package io.garboard.proxy.call;

import com.google.protobuf.ByteString;
import io.garboard.core.row.AnswerBuffer;

/**
 * Takes any number of rows in bounded memory. It keeps the first ones, at least one, and only counts the rest. Their size is all
 * that it takes to begin a message, and they are read again once the client has taken what was kept.
 */
public interface RowBuffer extends AnswerBuffer {

    /** Keeps rows until they take this much, however short memory is, and none after that. Call it before the first row. */
    void keepUpTo(int bytes);

    int keptRows();

    /** As they are encoded in a response. */
    long keptBytes();

    ByteString lastKeptKey();

    long droppedRows();

    long droppedBytes();

    /** Adds an encoded row. */
    default void add(ByteString row) {
        take(row.asReadOnlyByteBuffer().slice(), 0, row.size());
    }
}

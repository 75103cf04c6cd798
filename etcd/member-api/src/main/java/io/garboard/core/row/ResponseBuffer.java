package io.garboard.core.row;

import io.garboard.spi.storage.ValueTarget;

/**
 * Receives the rows of a large range response as they are read, so that each is copied only once, from the backend to
 * the send buffer. Each row is an encoded {@code mvccpb.KeyValue} and becomes the next element of
 * {@code RangeResponse.kvs}. A buffer from {@link #room} must be filled before the next call of any method. Confined to
 * one thread at a time.
 */
public interface ResponseBuffer extends ValueTarget {

    void clear();

    /** Returns the size above which a response from another process fails unread, with RESOURCE_EXHAUSTED. */
    default int messageBytesMax() {
        return Integer.MAX_VALUE;
    }
}

package io.garboard.core.peer;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Receives one snapshot. Methods are called sequentially and may block; {@link #write} sets the sender's pace. After
 * {@link #fromByte} and any number of writes, either {@link #complete} or {@link #abort} is called, once.
 */
public interface SnapshotReceiver {

    /** Returns the offset to send from: 0, or where an earlier transfer of the file stopped. Called once, first. */
    long fromByte();

    /**
     * Stores the next chunk. Chunks arrive in order and without gaps.
     *
     * @param bytes valid only during the call
     * @throws IOException if the chunk is corrupt or cannot be stored; the sender is told, and {@link #abort} follows
     */
    void write(ByteBuffer bytes) throws IOException;

    /**
     * Called after the last chunk.
     *
     * @throws IOException if the snapshot is corrupt; the sender is told that it was not delivered
     */
    void complete() throws IOException;

    /** Called if the transfer ends early. The received bytes may be kept for a retry. */
    void abort(String reason);
}

package io.garboard.core.wal;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/** An open file. Used by one thread at a time, except that {@link #fsync} may run concurrently with reads. */
public interface DiskFile extends Closeable {

    long size() throws IOException;

    /** Fills the buffer from {@code position}, up to the end of the file. Returns the number of bytes read. */
    int read(ByteBuffer target, long position) throws IOException;

    /** Writes the whole buffer; the file grows if it must. Durable once {@link #fsync} returns. */
    void write(ByteBuffer source, long position) throws IOException;

    /** Fsyncs the file. If this throws, the content on disk is unknown. */
    void fsync() throws IOException;
}

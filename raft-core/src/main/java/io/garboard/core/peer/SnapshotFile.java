package io.garboard.core.peer;

import java.io.IOException;
import java.nio.ByteBuffer;

/** A snapshot on the sender's disk. The file must stay readable until each transfer has called its callback. */
public interface SnapshotFile {

    SnapshotHeader header();

    /**
     * Fills {@code target} from the file, up to the end of the file. May block, and may be called concurrently.
     *
     * @return the number of bytes read; at least one unless {@code position} is the end of the file
     */
    int read(long position, ByteBuffer target) throws IOException;
}

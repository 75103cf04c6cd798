package io.garboard.core.selfmanaged;

import io.garboard.core.wal.MarkerFiles;
import java.io.IOException;

/** A member's engine and WAL. Each change is durable when it returns, and is completed by calling it again after a crash. */
public interface Volume {

    /** The WAL directory. Its marker files are set aside and erased with the data. */
    MarkerFiles wal();

    /** A directory that is neither set aside nor erased. */
    MarkerFiles root();

    boolean hasEngine() throws IOException;

    boolean hasSetAside() throws IOException;

    void setAside() throws IOException;

    /** Leaves what was set aside. */
    void erase() throws IOException;

    void deleteSetAside() throws IOException;
}

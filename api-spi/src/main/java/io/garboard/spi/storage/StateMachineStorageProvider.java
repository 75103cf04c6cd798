package io.garboard.spi.storage;

import java.util.List;

/**
 * Opens backends of one type. {@link java.util.ServiceLoader} finds the provider through
 * {@code META-INF/services/io.garboard.spi.storage.StateMachineStorageProvider}. It needs a public no-argument
 * constructor that does nothing.
 */
public interface StateMachineStorageProvider {

    /** Returns the permanent name used in {@code --backend NAME}, which matches {@code [a-z][a-z0-9-]{0,31}}. */
    String name();

    /**
     * Returns the supported options. {@link #open} must refuse any other. When the server converts data from one
     * backend to another, it uses this list to pass each option to the right one.
     */
    List<StorageOption> options();

    /**
     * Opens the storage in {@code config.directory()}, creating it if the directory is empty.
     *
     * <p>Validate the options first. Then call {@link EngineMarker#claim} before touching any file, so that another
     * backend's directory is refused and an empty one is marked. If the directory holds only the marker, a crash
     * interrupted its creation: create the storage again. The directory stays locked until
     * {@link StateMachineStorage#close}, so a second open fails, in this or any other process. A failed open must
     * release all resources.
     *
     * <p>A file with a corrupt header is reported as CORRUPT here. A file that was truncated after a clean close is
     * reported here, or when the missing part is read.
     *
     * @throws StorageException REFUSED (unknown option, invalid value, another backend's directory, directory in use),
     *     CORRUPT (the message names the file, and advises restoring from a backup or another member), FULL
     */
    StateMachineStorage open(StorageConfig config) throws StorageException;
}

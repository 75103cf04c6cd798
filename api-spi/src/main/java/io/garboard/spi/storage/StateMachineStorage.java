package io.garboard.spi.storage;

import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/**
 * An open backend: named tables of ordered byte keys.
 *
 * <h2>Keys and values</h2>
 * Both are arbitrary bytes, and may be empty. Keys of 64 KiB and values of 64 MiB must work, whatever the engine's own limits.
 * Keys are compared as unsigned bytes, and a prefix sorts first.
 *
 * <h2>The directory</h2>
 * All data is in {@link StorageConfig#directory}. The server manages backends only through their directories:
 * <ul>
 *   <li>It <b>renames or copies</b> a closed backend's directory, and opens it at the new path. Store no absolute path.
 *   <li>It <b>deletes</b> a closed backend's directory without telling the provider. A backend that is created in an empty
 *       directory must be empty, or the server refuses it.
 *   <li>It has <b>several backends open at once</b>, with the same provider and options: for a snapshot, a restore or a backup's
 *       self-test. They must not share rows or locks.
 * </ul>
 *
 * <h2>Threads</h2>
 * <ul>
 *   <li>One thread at a time calls {@link #commit} and {@link #sync}. The thread may change, with a happens-before edge.
 *   <li>Any number of threads call {@link #openReadView} and {@link #size}, and use views. <b>Short reads run on network event
 *       loops</b>, where a blocked read delays other clients and the health checks. A read may wait for the local disk, but not
 *       for a commit or the network.
 *   <li>One maintenance thread at a time calls {@link #copyTo}, {@link #reclaimSpace} and {@link #rewrite}, concurrently with
 *       all of these. The first two may delay a commit by about the time of one batch. None may delay a read.
 *   <li>{@link #close} is called after the last commit has returned. Other methods then throw {@link IllegalStateException}.
 *   <li>Calls must work on an interrupted thread, and leave its interrupt flag set.
 *   <li>During each call, the thread's context class loader is the plug-in's.
 * </ul>
 *
 * <h2>Memory</h2>
 * Size caches and buffers by {@link StorageConfig#heapAllowanceBytes}.
 *
 * <h2>Crashes</h2>
 * Garboard's WAL provides durability, so a commit need not fsync. After a crash of the process or the machine, the tables must
 * hold exactly the batches 1 to k, where k includes every batch that was committed before the last completed {@link #sync}. This
 * also holds when the process restarts after a failed fsync: see {@link StorageFiles#writeBack}. An open backend never loses
 * a commit.
 *
 * <h2>Errors</h2>
 * See {@link StorageException.Kind}. After CORRUPT the member stops. The backend need not stay usable, but it must not hang or
 * return data that it knows to be corrupt.
 */
public interface StateMachineStorage extends AutoCloseable {

    /**
     * Applies the whole batch atomically. When it returns, every view opened from then on sees all of it; views opened
     * before see none of it. An empty batch is legal and does nothing. The backend must not change the batch or
     * its arrays, and copies what it needs after the call.
     *
     * @throws StorageException FULL (nothing of it was applied), TRANSIENT (likewise), CORRUPT
     */
    void commit(WriteBatch batch) throws StorageException;

    /**
     * Fsyncs everything committed so far. When it returns, it survives a crash of the machine.
     *
     * @throws StorageException CORRUPT if the fsync failed: nothing may be assumed after that
     */
    void sync() throws StorageException;

    /**
     * Opens a view of everything committed so far. Never waits for a commit in progress. At least 500 views may be open
     * at once.
     *
     * @throws StorageException TRANSIENT if no reader is free. A client's read then fails, and a write waits
     * @throws IllegalStateException if the storage has been closed
     */
    ReadView openReadView() throws StorageException;

    /**
     * Writes a consistent copy of everything committed so far into {@code targetDirectory}, which must exist and be
     * empty. The copy opens with the same provider and is fsynced, directory entries included, before this
     * returns. Commits go on meanwhile; the copy is the state at one moment during the call, so it holds exactly the
     * batches 1 to some k. Tables that are not listed in the configuration are copied too. If it fails, the partial
     * copy must not open as if it were complete ({@link EngineMarker#mark} it last), and the storage
     * itself is unharmed.
     *
     * <p>Optional: the server takes snapshots through views, and does not call this.
     *
     * @throws StorageException FULL if the target has no room, REFUSED if the directory is not empty or the backend does
     *     not implement this
     */
    default void copyTo(Path targetDirectory) throws StorageException {
        throw new StorageException(
                StorageException.Kind.REFUSED,
                "this backend cannot copy its files to " + targetDirectory + ": take a snapshot instead");
    }

    /** Its disk usage. Must be cheap: called every second, and before every write when a quota is near. */
    StorageSize size() throws StorageException;

    /**
     * Returns some of the space of deleted rows to the file system, while reads and writes go on.
     *
     * <p>The caller repeats it until it returns 0, and need not pause between the steps. One step frees, moves or
     * copies about {@code stepBytesMax} bytes; an engine that can only rewrite its whole file does so in one step, but
     * without holding up the writer for the time that takes.
     *
     * @return the bytes given back by this step; 0 when there is nothing (or too little to be worth it) left
     * @throws StorageException FULL if there is no room to work in; the storage is unharmed
     */
    long reclaimSpace(long stepBytesMax) throws StorageException;

    /**
     * The same, but cancelled within a few milliseconds once {@code unwanted} says so: the member stops, or is about to put
     * another engine into the place of this one. An engine whose steps may take longer than a second polls
     * it; others need not.
     *
     * @param unwanted whether to cancel; may be polled often, by the calling thread
     * @return as above; 0 if it was cancelled, and then the storage is as it was before
     */
    default long reclaimSpace(long stepBytesMax, BooleanSupplier unwanted) throws StorageException {
        return reclaimSpace(stepBytesMax);
    }

    /**
     * Rewrites all rows densely, however little that frees, so that no deleted or overwritten value remains in the engine's
     * files. The server calls it for an explicit defragmentation, and to erase plaintext and retired keys. It runs on the
     * maintenance thread. Views go on meanwhile; commits should, but may wait.
     *
     * <p>Optional: without it the server calls {@link #reclaimSpace}, and reports that old values may remain.
     *
     * @param unwanted whether to cancel; may be polled often, by the calling thread
     * @return whether it was done; false if it was cancelled or is not implemented. The rows are unchanged either way
     * @throws StorageException FULL if there is no room to work in, TRANSIENT if it may succeed later; the storage is unharmed
     */
    default boolean rewrite(BooleanSupplier unwanted) throws StorageException {
        return false;
    }

    /**
     * Closes the storage and gives up its directory. Views that are still open are closed with it: a call in progress on
     * one ends first, a later one throws {@link IllegalStateException}. Everything committed is fsynced. Closing
     * twice is harmless.
     */
    @Override
    void close() throws StorageException;
}

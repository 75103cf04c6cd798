package io.garboard.backend.lmdb;

import io.garboard.spi.storage.StorageException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Env;

/**
 * A pool of reusable read transactions for one data file.
 *
 * <p>{@link #retire} closes the LMDB environment once the open views are closed. {@link #close} waits only for the
 * calls in progress. Thread-safe. Lock order: this pool, then a reader.
 */
final class ReaderPool {

    private final Env<NativeBytes> env;
    private final int readersMax;
    private final List<Reader> all = new ArrayList<>();
    private final ConcurrentLinkedDeque<Reader> idle = new ConcurrentLinkedDeque<>();
    private final AtomicInteger inUse = new AtomicInteger();
    private volatile boolean retired;
    private boolean closed;

    ReaderPool(Env<NativeBytes> env, int readersMax) {
        this.env = env;
        this.readersMax = readersMax;
    }

    /**
     * Returns a reader of the latest commit, which the caller must {@link #release}. Returns null if this pool is
     * retired or closed, because its data file was replaced or the storage was closed.
     *
     * @throws StorageException TRANSIENT if all readers are in use
     */
    @Nullable
    Reader acquire() throws StorageException {
        inUse.incrementAndGet();
        boolean acquired = false;
        try {
            Reader reader = retired ? null : takeOrMake();
            acquired = reader != null && renew(reader);
            return acquired ? reader : null;
        } finally {
            if (!acquired) {
                countDown();
            }
        }
    }

    private @Nullable Reader takeOrMake() throws StorageException {
        Reader reader = idle.pollFirst();
        if (reader != null) {
            return reader;
        }
        synchronized (this) {
            if (closed) {
                return null;
            }
            if (all.size() >= readersMax) {
                throw new StorageException(
                        StorageException.Kind.TRANSIENT,
                        "all " + readersMax + " readers are in use: close read views sooner, or raise "
                                + LmdbOptions.MAX_READERS.name());
            }
            Reader made = new Reader(env);
            all.add(made);
            return made;
        }
    }

    private static boolean renew(Reader reader) {
        synchronized (reader) {
            if (reader.isOpen()) {
                reader.renew();
            }
            return reader.isOpen();
        }
    }

    void release(Reader reader) {
        synchronized (reader) {
            if (reader.isOpen()) {
                reader.reset();
                idle.addFirst(reader);
            }
        }
        countDown();
    }

    private void countDown() {
        if (inUse.decrementAndGet() == 0 && retired) {
            close();
        }
    }

    /** Stops handing out readers, and closes the LMDB environment when the last one is released. */
    void retire() {
        retired = true;
        if (inUse.get() == 0) {
            close();
        }
    }

    /** Closes all readers, after any calls in progress, and then the LMDB environment. Idempotent. */
    synchronized void close() {
        if (closed) {
            return;
        }
        retired = true;
        closed = true;
        for (Reader reader : all) {
            synchronized (reader) {
                reader.shutDown();
            }
        }
        env.close();
    }

    synchronized boolean isClosed() {
        return closed;
    }
}

package io.garboard.core.storage;

import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import java.util.Arrays;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads every row of the backend in slow, repeated passes, so that corruption is found before a client needs the row,
 * and while other members still have the data.
 *
 * <p>Call {@link #tick} from one thread. It never blocks; the reads run on the storage's background worker.
 */
public final class BackendScrub {

    private static final Logger LOG = LoggerFactory.getLogger(BackendScrub.class);

    /** How often {@link #tick} is to be called. */
    public static final long TICK_MILLIS = 1_000;

    /** The number of bytes to read per tick. At this rate, a gigabyte takes about a quarter of an hour. */
    private static final long BYTES_PER_TICK = 1 << 20;

    /** The pause between two full scans of the backend. */
    static final int PAUSE_TICKS = 3_600;

    private static final byte[] FIRST = {};

    private final BufferedStorage storage;
    private final Consumer<StorageException> onCorruption;
    private int pauseTicksLeft;
    private volatile boolean reading;
    private volatile boolean stopped;

    // The state of the current pass. One thread uses it at a time, and the volatile field "reading" publishes it.
    private int table;
    private byte[] from = FIRST;
    private long rows;
    private long corruptInPass;
    private String lastError = "";

    private volatile long corruptRows;
    private volatile boolean hasFoundCorruption;

    /**
     * Creates a scrubber that starts at the first {@link #tick}, or after a pause if {@code hasJustBeenRead}.
     *
     * @param onCorruption called on the background worker for each corrupt row or table
     */
    public BackendScrub(BufferedStorage storage, boolean hasJustBeenRead, Consumer<StorageException> onCorruption) {
        this.storage = storage;
        this.pauseTicksLeft = hasJustBeenRead ? PAUSE_TICKS : 0;
        this.onCorruption = onCorruption;
    }

    /** Returns the number of corrupt rows and tables that the last pass found, or the current one if more. */
    public long corruptRows() {
        return corruptRows;
    }

    /** Returns whether any pass, including the current one, has found corruption. Thread-safe. */
    public boolean hasFoundCorruption() {
        return hasFoundCorruption;
    }

    /** Starts to read the next chunk, unless the scrubber is between passes or the previous read is still running. */
    public void tick() {
        if (reading) {
            return;
        }
        if (pauseTicksLeft > 0) {
            pauseTicksLeft--;
            return;
        }
        if (table == Tables.ALL.size()) {
            endPass();
            return;
        }
        reading = true;
        storage.executeInBackground(() -> {
            try {
                readSome();
            } finally {
                reading = false;
            }
        });
    }

    /** Cancels running and future digest checks, whose full table scans would delay the shutdown. Thread-safe. */
    public void stop() {
        stopped = true;
    }

    private void endPass() {
        if (corruptInPass > 0) {
            LOG.error(
                    "the backend has corrupt rows, check the disk: rows={} damaged={}, the last: {}",
                    rows,
                    corruptInPass,
                    lastError);
        }
        corruptRows = corruptInPass;
        corruptInPass = 0;
        rows = 0;
        table = 0;
        from = FIRST;
        pauseTicksLeft = PAUSE_TICKS;
    }

    private void readSome() {
        long left = BYTES_PER_TICK;
        try (BackendView view = storage.openBackendView()) {
            while (left > 0 && table < Tables.ALL.size() && !view.isReplacementPending()) {
                left = read(view, Tables.ALL.get(table), left);
            }
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.CORRUPT) {
                // The rest of this table is unreachable, so continue with the next.
                reportCorruption(e);
                nextTable();
            }
        }
    }

    /** Reads about {@code bytes} of a table. Returns the budget left, which is positive only at the table's end. */
    private long read(BackendView view, Table rowsOf, long bytes) throws StorageException {
        long left = bytes;
        try (RowCursor cursor = view.view().scan(rowsOf, from, null)) {
            while (cursor.next()) {
                byte[] key = cursor.key();
                from = Arrays.copyOf(key, key.length + 1);
                left -= key.length + valueBytes(cursor);
                rows++;
                if (left <= 0) {
                    return left;
                }
            }
        }
        if (corruptInPass == 0) {
            // Partial scans cannot detect a missing row, so check the table's digest with one full scan.
            VerifiedStorage.verify(view.view(), rowsOf, () -> stopped || view.isReplacementPending());
        }
        nextTable();
        return left;
    }

    private void nextTable() {
        table++;
        from = FIRST;
    }

    private long valueBytes(RowCursor cursor) throws StorageException {
        try {
            return cursor.value().length;
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.CORRUPT) {
                throw e;
            }
            reportCorruption(e);
            return 0;
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes at a time
    private void reportCorruption(StorageException e) {
        // An unchecked exception from the backend is no evidence of corruption.
        UncheckedBackendFailure.rethrow(e);
        corruptInPass++;
        // A pass over a large backend takes hours.
        corruptRows = Math.max(corruptRows, corruptInPass);
        hasFoundCorruption = true;
        lastError = String.valueOf(e.getMessage());
        onCorruption.accept(e);
    }
}

package io.garboard.core.storage;

import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import java.util.Arrays;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads every row of the storage engine again and again, a little at a time, so that damage is found while other members
 * still have the data, and not by whoever needs it.
 *
 * <p>{@link #tick} is for one thread and never waits; what it begins runs in the storage's background.
 */
public final class EngineScrub {

    private static final Logger LOG = LoggerFactory.getLogger(EngineScrub.class);

    /** How often {@link #tick} is to be called. */
    public static final long TICK_MILLIS = 1_000;

    /** A gigabyte takes a quarter of an hour. */
    private static final long BYTES_A_TICK = 1 << 20;

    /** Between two passes. */
    static final int PAUSE_TICKS = 3_600;

    private static final byte[] FIRST = {};

    private final BufferedStorage storage;
    private final Consumer<StorageException> damage;
    private int pauseTicksLeft;
    private volatile boolean reading;
    private volatile boolean stopped;

    // Of the pass that is under way; one slice after the other is read, which the flag above hands over.
    private int table;
    private byte[] from = FIRST;
    private long rows;
    private long damaged;
    private String last = "";

    private volatile long damagedRows;
    private volatile boolean hasFoundDamage;

    /**
     * Begins with the first {@link #tick}, or pauses first if everything has just been read.
     *
     * @param damage hears of each row that has changed on disk, and of each table that cannot be read on; in the background
     */
    public EngineScrub(BufferedStorage storage, boolean hasJustBeenRead, Consumer<StorageException> damage) {
        this.storage = storage;
        this.pauseTicksLeft = hasJustBeenRead ? PAUSE_TICKS : 0;
        this.damage = damage;
    }

    /** How many places the last whole pass found damaged. Any thread. */
    public long damagedRows() {
        return damagedRows;
    }

    /** Whether any pass has found something, also the one that is under way. Any thread. */
    public boolean hasFoundDamage() {
        return hasFoundDamage;
    }

    /** Goes on, unless it pauses, or what was begun last has not ended. */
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

    /** Cancels a table scan in progress, which would delay the shutdown. Any thread. */
    public void stop() {
        stopped = true;
    }

    private void endPass() {
        if (damaged > 0) {
            LOG.error(
                    "the backend has corrupt rows, check the disk: rows={} damaged={}, the last: {}",
                    rows,
                    damaged,
                    last);
        }
        damagedRows = damaged;
        damaged = 0;
        rows = 0;
        table = 0;
        from = FIRST;
        pauseTicksLeft = PAUSE_TICKS;
    }

    private void readSome() {
        long left = BYTES_A_TICK;
        try (EngineView view = storage.openEngineView()) {
            while (left > 0 && table < Tables.ALL.size() && !view.isAwaited()) {
                left = read(view, Tables.ALL.get(table), left);
            }
        } catch (StorageException e) {
            if (e.kind() == StorageException.Kind.CORRUPT) {
                // What follows in this table cannot be found any more.
                found(e);
                nextTable();
            }
        }
    }

    /** Returns how much may still be read; nothing is left of the table if that is more than none. */
    private long read(EngineView view, Table rowsOf, long bytes) throws StorageException {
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
        if (damaged == 0) {
            // Slices cannot see that a row is missing.
            VerifiedStorage.verify(view.view(), rowsOf, () -> stopped || view.isAwaited());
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
            found(e);
            return 0;
        }
    }

    private void found(StorageException e) {
        // An unchecked exception says nothing about the rows.
        UncheckedBackendFailure.rethrow(e);
        damaged++;
        hasFoundDamage = true;
        last = String.valueOf(e.getMessage());
        damage.accept(e);
    }
}

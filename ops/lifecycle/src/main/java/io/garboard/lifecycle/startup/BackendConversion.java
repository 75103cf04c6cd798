package io.garboard.lifecycle.startup;

import io.garboard.core.datadir.BackendOpener;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.DiskReserve;
import io.garboard.core.datadir.Name;
import io.garboard.core.datadir.Swap;
import io.garboard.core.storage.AppliedPosition;
import io.garboard.core.storage.BackendLoader;
import io.garboard.core.storage.ChecksummedStorage;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.storage.Tables;
import io.garboard.core.task.ProcessThreads;
import io.garboard.core.task.Worker;
import io.garboard.core.wal.WriteAheadLog;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a stopped member's data into another backend, row by row. The WAL is untouched, so entries that the old
 * backend had not applied are applied to the new one.
 */
public final class BackendConversion {
    private static final Logger LOG = LoggerFactory.getLogger(BackendConversion.class);
    private static final long PROGRESS_BYTES = 256L << 20;

    private BackendConversion() {}

    /** Returns an opener that first gives the member's backend checksums, if it is still in data format 1. */
    public static BackendOpener addingChecksums(DataDir dir, BackendOpener backends) {
        return directory -> {
            try {
                return backends.open(directory);
            } catch (StorageException e) {
                if (!ChecksummedStorage.lacksChecksums(e) || !directory.equals(dir.path(Name.STORAGE))) {
                    throw e;
                }
            }
            LOG.info("adding row checksums to the backend, which is copied for that");
            try {
                run(dir, backends, backends);
            } catch (IOException | StorageException e) {
                throw new StorageException(
                        StorageException.Kind.REFUSED,
                        "cannot add row checksums to the backend: " + e.getMessage()
                                + ". No data is lost: fix this, and start again",
                        e);
            }
            return backends.open(directory);
        };
    }

    /** Opens the member's backend in either data format, and changes neither. */
    static StateMachineStorage openSource(DataDir dir, BackendOpener backends) throws StorageException {
        try {
            return backends.open(dir.path(Name.STORAGE));
        } catch (StorageException e) {
            if (!ChecksummedStorage.lacksChecksums(e)) {
                throw e;
            }
            return backends.openBare(dir.path(Name.STORAGE));
        }
    }

    public static void run(DataDir dir, BackendOpener from, BackendOpener to) throws IOException, StorageException {
        // A copy of a directory in data format 1 has none yet.
        dir.disk().createDirectories(dir.path(Name.SNAP));
        Swap swap = new Swap(dir);
        try (StateMachineStorage source = openSource(dir, from);
                ReadView rows = source.openReadView()) {
            checkSource(dir, rows);
            long bytes = source.size().inUseBytes();
            long needed = bytes + bytes / 2 + DiskReserve.COPY.bytes();
            long free = dir.disk().usableBytes(dir.path(Name.SNAP));
            if (free < needed) {
                throw new IOException(
                        "the copy needs " + (needed >> 20) + " MiB of free space, and there are " + (free >> 20));
            }
            long copied;
            try (StateMachineStorage target = to.open(dir.path(Name.CONVERTED))) {
                copied = copy(rows, target, bytes);
            }
            // Reopens the target, so that the comparison reads persisted data rather than a cache.
            try (StateMachineStorage target = to.open(dir.path(Name.CONVERTED));
                    ReadView copy = target.openReadView()) {
                verify(rows, copy, copied);
            }
        } catch (IOException | StorageException | RuntimeException e) {
            swap.discard(dir.path(Name.CONVERTED));
            throw e;
        }
        swap.commitConversion();
    }

    /**
     * Checks that the source belongs to this member's WAL. With the wrong options a backend can open another database,
     * whose copy would pass verification and replace the real data.
     */
    private static void checkSource(DataDir dir, ReadView source) throws IOException, StorageException {
        long applied = AppliedPosition.of(source).index();
        byte[] walId = source.get(Tables.META, LocalRows.walId());
        String problem;
        if (!dir.hasWal()) {
            problem = isEmpty(source) ? "it is empty, and there is no WAL in " + dir.wal() : "";
        } else if (walId != null && !dir.markers().wal().ids().contains(new String(walId, StandardCharsets.US_ASCII))) {
            problem = "it belongs to another WAL";
        } else if (isEmpty(source) && !dir.markers().wal().ids().isEmpty()) {
            problem = "it is empty";
        } else {
            problem = WriteAheadLog.hasSegmentUpTo(dir.disk(), dir.wal(), applied + 1)
                    ? ""
                    : "its applied index is " + applied + ", and the WAL starts later";
        }
        if (!problem.isEmpty()) {
            throw new IOException("the old backend does not show this member's data: " + problem
                    + ". Give it the options that it ran with, as --backend-option BACKEND:KEY=VALUE, and check --wal-dir."
                    + " If the WAL is from before a restore, move it aside and restore again with --wal-dir");
        }
    }

    private static boolean isEmpty(ReadView source) throws StorageException {
        for (Table table : Tables.ALL) {
            try (RowCursor rows = source.scan(table, new byte[0], null)) {
                if (next(table, rows)) {
                    return false;
                }
            }
        }
        return true;
    }

    private static long copy(ReadView source, StateMachineStorage target, long totalBytes) throws StorageException {
        Worker commits = ProcessThreads.pool("backend-load", 1);
        BackendLoader loader = new BackendLoader(target, commits);
        long done = 0;
        try {
            for (Table table : Tables.ALL) {
                try (RowCursor rows = source.scan(table, new byte[0], null)) {
                    while (next(table, rows)) {
                        byte[] value = rows.value();
                        loader.put(table, rows.key(), value);
                        done = advance("copied", done, value.length, totalBytes);
                    }
                }
            }
            loader.finish();
            return done;
        } catch (BackendLoader.BackendFailure e) {
            throw e.failure();
        } finally {
            loader.abandon();
            commits.close(0);
        }
    }

    private static void verify(ReadView source, ReadView copy, long totalBytes) throws IOException, StorageException {
        long done = 0;
        for (Table table : Tables.ALL) {
            try (RowCursor expected = source.scan(table, new byte[0], null);
                    RowCursor found = copy.scan(table, new byte[0], null)) {
                boolean equal = true;
                while (equal && next(table, expected)) {
                    byte[] value = expected.value();
                    equal = next(table, found)
                            && Arrays.equals(expected.key(), found.key())
                            && Arrays.equals(value, found.value());
                    done = advance("verified", done, value.length, totalBytes);
                }
                if (!equal || next(table, found)) {
                    throw new IOException("the copy of table " + table.name() + " differs from the original");
                }
            }
        }
    }

    /**
     * Advances the cursor, skipping the row that marks a backend as checksummed. A new backend writes that row itself,
     * and data in storage format 1 lacks it.
     */
    private static boolean next(Table table, RowCursor rows) throws StorageException {
        return rows.next() && (!table.equals(Tables.META) || !ChecksummedStorage.isMark(rows.key()) || rows.next());
    }

    private static long advance(String step, long before, int bytes, long totalBytes) {
        long done = before + bytes;
        if (done / PROGRESS_BYTES > before / PROGRESS_BYTES) {
            LOG.info("converting the backend: {} {} of about {} MiB", step, done >> 20, totalBytes >> 20);
        }
        return done;
    }
}

package io.garboard.backend.sqlite;

import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageSize;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.sqlite.ProgressHandler;
import org.sqlite.SQLiteErrorCode;

/**
 * The write connection, with its prepared statements. It is closed and replaced after any exception, because the state
 * of a failed transaction depends on the error. The caller must hold the storage's commit lock.
 */
final class Writer implements WriteBatch.Visitor {

    /** A batch with no more puts than deletes may exceed the size limit by 1/16, or by 64 pages if that is larger. */
    private static final int RESERVE_DIVISOR = 16;

    /**
     * A checkpoint is due when SQLite's WAL has this many pages (2 MiB). It fsyncs both files, and fsyncs of
     * Raft's WAL wait behind it, so it is kept small.
     */
    private static final int CHECKPOINT_PAGES = 128;

    /**
     * The checkpoint threshold on a nearly full disk (64 MiB), where a checkpoint could use up the space that deletes
     * need.
     */
    private static final int LATE_CHECKPOINT_PAGES = 4_096;

    /** How long the occasional truncation of SQLite's WAL waits for open views, while it blocks commits. */
    private static final int CHECKPOINT_WAIT_MILLIS = 100;

    private static final int INSTRUCTIONS_PER_CHECK = 2_000;

    private final Database database;
    private final Connection connection;
    private final List<TableRows> tables;
    private final List<SqlTableWriter> revisions = new ArrayList<>();
    private final List<SqlTableWriter> rows = new ArrayList<>();
    private final PreparedStatement pageCount;
    private final PreparedStatement freePageCount;
    private final long maxPages;
    private long limitPages;

    /** How far SQLite's WAL was checkpointed when {@link #emptyWal} last ran; -1 if it was emptied. */
    private long checkpointedBefore = -1;

    private Writer(Database database, Connection connection, List<TableRows> tables, long maxSizeBytes)
            throws SQLException {
        this.database = database;
        this.connection = connection;
        this.tables = tables;
        this.maxPages = maxSizeBytes / Database.PAGE_BYTES;
        query("PRAGMA journal_size_limit = " + (long) LATE_CHECKPOINT_PAGES * Database.PAGE_BYTES);
        query("PRAGMA busy_timeout = " + CHECKPOINT_WAIT_MILLIS);
        // SQLite discards the result of an automatic checkpoint, even a failed fsync.
        query("PRAGMA wal_autocheckpoint = 0");
        setLimit(maxPages);
        connection.setAutoCommit(false);
        createTables();
        for (TableRows table : tables) {
            revisions.add(new SqlTableWriter(connection, table.putRevision, table.deleteRevision));
            rows.add(new SqlTableWriter(connection, table.putRow, table.deleteRow));
        }
        pageCount = connection.prepareStatement("PRAGMA page_count");
        freePageCount = connection.prepareStatement("PRAGMA freelist_count");
    }

    /** Opens the write connection, and creates any missing tables. */
    static Writer open(Database database, List<TableRows> tables, long maxSizeBytes) throws SQLException, IOException {
        Connection connection = database.openWriter();
        boolean opened = false;
        try {
            Writer writer = new Writer(database, connection, tables, maxSizeBytes);
            opened = true;
            return writer;
        } finally {
            if (!opened) {
                connection.close();
            }
        }
    }

    private void createTables() throws SQLException {
        for (TableRows table : tables) {
            update(table.createRevisions);
            update(table.createRows);
            table.mayHaveRevisions |= hasRow(table.scanRevisions.replace("id >= ?", "TRUE"));
            table.mayHaveRows |= hasRow(table.scanRows.replace("k >= ?", "TRUE"));
        }
        connection.commit();
    }

    private boolean hasRow(String scan) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(scan + " LIMIT 1")) {
            return row.next();
        }
    }

    /** Commits {@code batch} to a database of size {@code before}, and returns the new size. */
    StorageSize commit(WriteBatch batch, StorageSize before) throws StorageException {
        try {
            setLimit(limitFor(batch, before));
            batch.forEach(this);
            for (int i = 0; i < tables.size(); i++) {
                revisions.get(i).flush();
                rows.get(i).flush();
            }
            return commitAndMeasure();
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    @Override
    public void put(Table table, byte[] key, byte[] value) throws StorageException {
        long row = RevisionKey.pack(key);
        try {
            if (row == RevisionKey.NONE) {
                tables.get(table.id()).mayHaveRows = true;
                rows.get(table.id()).put(key, value);
            } else {
                tables.get(table.id()).mayHaveRevisions = true;
                revisions.get(table.id()).put(row, value);
            }
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    @Override
    public void delete(Table table, byte[] key) throws StorageException {
        long row = RevisionKey.pack(key);
        try {
            if (row == RevisionKey.NONE) {
                rows.get(table.id()).delete(key);
            } else {
                revisions.get(table.id()).delete(row);
            }
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /** Returns the page limit for this batch. Near the size limit, it adds a reserve unless puts outnumber deletes. */
    private long limitFor(WriteBatch batch, StorageSize before) {
        long reservePages = Math.max(64, maxPages / RESERVE_DIVISOR);
        boolean near = before.allocatedBytes() / Database.PAGE_BYTES > maxPages - reservePages;
        boolean grows = batch.puts() > batch.size() - batch.puts();
        return near && !grows ? maxPages + reservePages : maxPages;
    }

    private void setLimit(long pages) throws SQLException {
        if (limitPages != pages) {
            query("PRAGMA max_page_count = " + pages);
            limitPages = pages;
        }
    }

    /** Checkpoints SQLite's WAL if it is long enough, as far as open views allow. Never waits for a view. */
    void checkpointIfDue() throws StorageException {
        try {
            WalState wal = checkpoint("NOOP");
            // A partial checkpoint is repeated at each commit, since only a complete one lets SQLite reuse its WAL.
            if (wal.checkpointedPages < wal.pages
                    && (wal.pages >= LATE_CHECKPOINT_PAGES || (wal.pages >= CHECKPOINT_PAGES && hasRoom()))) {
                checkpoint("PASSIVE");
            }
        } catch (SQLException e) {
            throw SqliteFailures.of(e, "checkpoint", database);
        }
    }

    private boolean hasRoom() {
        return database.file().toFile().getUsableSpace() > (long) LATE_CHECKPOINT_PAGES * Database.PAGE_BYTES;
    }

    private record WalState(boolean busy, long pages, long checkpointedPages) {}

    private WalState checkpoint(String mode) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("PRAGMA wal_checkpoint(" + mode + ")")) {
            row.next();
            return new WalState(row.getBoolean(1), row.getLong(2), row.getLong(3));
        }
    }

    /** Releases up to {@code pages} free pages to the file system, and returns the new size. */
    StorageSize vacuum(long pages) throws StorageException {
        try {
            // This needs executeUpdate, which runs the pragma to completion. execute would free only one page.
            update("PRAGMA incremental_vacuum(" + pages + ")");
            return commitAndMeasure();
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /** Rebuilds the database with VACUUM, in one transaction. Returns false if it was cancelled. */
    boolean rebuild(BooleanSupplier cancelled) throws StorageException {
        try {
            connection.setAutoCommit(true);
            // VACUUM's copy may not fit in memory, and the data directory may be the only writable one.
            update("PRAGMA temp_store = FILE");
            String directory =
                    database.file().toAbsolutePath().resolveSibling("").toString();
            update("PRAGMA temp_store_directory = '" + directory.replace("'", "''") + "'");
            boolean rebuilt = vacuumUnless(cancelled);
            update("PRAGMA temp_store_directory = ''");
            update("PRAGMA temp_store = MEMORY");
            connection.setAutoCommit(false);
            return rebuilt;
        } catch (SQLException e) {
            throw SqliteFailures.of(e, "rewrite", database);
        }
    }

    private boolean vacuumUnless(BooleanSupplier cancelled) throws SQLException {
        ProgressHandler.setHandler(connection, INSTRUCTIONS_PER_CHECK, new ProgressHandler() {
            @Override
            protected int progress() {
                return cancelled.getAsBoolean() ? 1 : 0;
            }
        });
        try {
            update("VACUUM");
            return true;
        } catch (SQLException e) {
            if (e.getErrorCode() != SQLiteErrorCode.SQLITE_INTERRUPT.code) {
                throw e;
            }
            return false;
        } finally {
            ProgressHandler.clearHandler(connection);
        }
    }

    private StorageSize commitAndMeasure() throws SQLException {
        long allPages = query(pageCount);
        StorageSize size = new StorageSize(
                allPages * Database.PAGE_BYTES, (allPages - query(freePageCount)) * Database.PAGE_BYTES);
        connection.commit();
        return size;
    }

    StorageSize size() throws StorageException {
        try {
            return commitAndMeasure();
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    /**
     * Checkpoints and truncates SQLite's WAL, waiting up to {@value #CHECKPOINT_WAIT_MILLIS} ms for open views. It does
     * not wait again for a view that has outlasted the previous call.
     *
     * @return whether the WAL is now empty
     */
    boolean emptyWal() throws StorageException {
        try {
            WalState wal = checkpoint("PASSIVE");
            if (wal.checkpointedPages == checkpointedBefore && wal.checkpointedPages < wal.pages) {
                return false;
            }
            boolean emptied = !checkpoint("TRUNCATE").busy;
            checkpointedBefore = emptied ? -1 : wal.checkpointedPages;
            return emptied;
        } catch (SQLException e) {
            throw SqliteFailures.of(e, "checkpoint", database);
        }
    }

    private StorageException failed(SQLException e) {
        return SqliteFailures.of(e, "commit to", database);
    }

    private void update(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate(sql);
        }
    }

    private long query(String sql) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            return query(statement);
        }
    }

    /** Returns the first column of the first row. Closes the result, since an open one would block the commit. */
    private static long query(PreparedStatement statement) throws SQLException {
        try (ResultSet row = statement.executeQuery()) {
            return row.next() ? row.getLong(1) : 0;
        }
    }

    void close() throws SQLException {
        connection.close();
    }
}

package io.garboard.backend.sqlite;

import io.garboard.spi.files.DurableFiles;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.Stream;
import org.sqlite.SQLiteConfig;

/**
 * Manages the files of one SQLite database, and opens connections to it.
 *
 * <pre>
 * data.db           the database
 * data.db-wal       SQLite's WAL: commits that are not checkpointed to data.db yet; deleted by a clean close
 * data.db-shm       the WAL's index
 * data.db.new*      a database that is being created; deleted at the next start
 * </pre>
 *
 * <p>While a connection is open, no other code in this process may close a descriptor of data.db or data.db-shm: that
 * releases SQLite's POSIX locks. Reading a file's size is safe, and so is opening data.db-wal.
 */
final class Database {

    static final String FILE_NAME = "data.db";

    /** A large page size, so that values of a few kilobytes need no overflow pages and the tree is shallow. */
    static final int PAGE_BYTES = 16_384;

    private static final String NEW_NAME = FILE_NAME + ".new";
    private static final int WRITER_CACHE_KIB = 16_384;
    private static final int READER_CACHE_KIB = 1_024;
    private static final int BUSY_TIMEOUT_MILLIS = 5_000;

    private final Path directory;
    private final Path file;
    private final CorruptionCheck corruptionCheck;

    private Database(Path directory) {
        this.directory = directory;
        this.file = directory.resolve(FILE_NAME);
        this.corruptionCheck = new CorruptionCheck(file, wal());
    }

    /** Returns the database in {@code directory}, after creating it if necessary and validating its header. */
    static Database in(Path directory) throws StorageException {
        Database database = new Database(directory);
        try {
            database.deleteLeftovers();
            // Files.exists is false on an I/O error too, so using it could replace the data with an empty database.
            if (Files.notExists(database.file)) {
                database.create();
            }
            HeaderCheck.check(database.file, database.wal());
            return database;
        } catch (SQLException e) {
            throw SqliteFailures.ofNewFile(e, "create", database.file);
        } catch (IOException e) {
            throw SqliteFailures.of(e, "open", database.file);
        }
    }

    private void deleteLeftovers() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path leftover : (Iterable<Path>) files::iterator) {
                if (leftover.getFileName().toString().startsWith(NEW_NAME)) {
                    Files.delete(leftover);
                }
            }
        }
    }

    /** Creates the database under a temporary name, so that data.db never exists without its header. */
    private void create() throws SQLException, IOException {
        Path made = directory.resolve(NEW_NAME);
        try (Connection connection = connect(made, new SQLiteConfig());
                Statement statement = connection.createStatement()) {
            statement.executeUpdate("PRAGMA page_size = " + PAGE_BYTES);
            statement.executeUpdate("PRAGMA auto_vacuum = INCREMENTAL");
            statement.executeUpdate("PRAGMA application_id = " + HeaderCheck.APPLICATION);
        }
        StorageFiles.protect(made);
        DurableFiles.replace(made, file);
    }

    Path file() {
        return file;
    }

    Path wal() {
        return directory.resolve(FILE_NAME + "-wal");
    }

    /**
     * Opens the write connection. Only one may be open, so a write transaction never waits for a lock. Its commits are
     * appended to SQLite's WAL without an fsync (synchronous = NORMAL).
     */
    Connection openWriter() throws SQLException, IOException {
        repairFailedFsync();
        SQLiteConfig config = config(WRITER_CACHE_KIB);
        config.setJournalMode(SQLiteConfig.JournalMode.WAL);
        Connection connection = connect(file, config);
        try (Statement statement = connection.createStatement();
                ResultSet firstRead = statement.executeQuery("SELECT count(*) FROM sqlite_schema")) {
            firstRead.next();
            // The first read has created SQLite's WAL. Its directory entry must be as durable as its content.
            StorageFiles.force(directory);
            return connection;
        } catch (SQLException | IOException e) {
            connection.close();
            throw e;
        }
    }

    /** Opens a read-only connection, which serves one view at a time. */
    Connection openReader() throws SQLException {
        return openReader(file);
    }

    static Connection openReader(Path file) throws SQLException {
        SQLiteConfig config = config(READER_CACHE_KIB);
        config.setReadOnly(true);
        return connect(file, config);
    }

    private static SQLiteConfig config(int cacheKib) {
        SQLiteConfig config = new SQLiteConfig();
        config.setSynchronous(SQLiteConfig.SynchronousMode.NORMAL);
        config.setTempStore(SQLiteConfig.TempStore.MEMORY);
        config.setBusyTimeout(BUSY_TIMEOUT_MILLIS);
        config.setCacheSize(-cacheKib);
        return config;
    }

    /** Connects by URI, because the driver treats a question mark in a plain path as the start of parameters. */
    private static Connection connect(Path database, SQLiteConfig config) throws SQLException {
        config.setGetGeneratedKeys(false);
        Connection connection = config.createConnection(
                "jdbc:sqlite:" + database.toAbsolutePath().toUri());
        try (Statement statement = connection.createStatement()) {
            statement.executeUpdate("PRAGMA cell_size_check = ON");
            return connection;
        } catch (SQLException e) {
            connection.close();
            throw e;
        }
    }

    /** Records a failed fsync, so that the next {@link #openWriter} rewrites SQLite's WAL. */
    void noteFailedFsync() {
        StorageFiles.noteFailedForce(directory);
    }

    /** Rewrites and fsyncs SQLite's WAL if an fsync has failed. Another fsync alone would skip the failed pages. */
    void repairFailedFsync() throws IOException {
        if (StorageFiles.hasFailedForce(directory)) {
            // Rewriting SQLite's WAL suffices: all unsynced data is in it, and will be checkpointed again.
            if (!Files.notExists(wal())) {
                StorageFiles.writeBack(wal(), Long.MAX_VALUE);
            }
            fsyncWal();
            StorageFiles.forgetFailedForce(directory);
        }
    }

    /** Fsyncs SQLite's WAL, if it exists. The database file needs no fsync here, because each checkpoint fsyncs it. */
    void fsyncWal() throws IOException {
        if (Files.notExists(wal())) {
            return;
        }
        try (RandomAccessFile wal = new RandomAccessFile(wal().toFile(), "r")) {
            wal.getFD().sync();
        }
    }

    /** Returns whether the files hold wrong bytes. This reads all of them. */
    boolean isCorrupt() {
        return corruptionCheck.confirms();
    }

    /** Call after the last connection has closed. */
    void close() {
        corruptionCheck.close();
    }
}

package io.garboard.backend.sqlite;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageConfig;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.sqlite.SQLiteErrorCode;
import org.sqlite.SQLiteException;

class CorruptionCheckTest {

    @Test
    void sqlitesVerdictCountsOnlyForReadableFilesWithWrongBytes(@TempDir Path directory) throws Exception {
        Database database = Database.in(directory);
        assertThat(isDamage(database)).as("intact").isFalse();

        try (RandomAccessFile file = new RandomAccessFile(database.file().toFile(), "rw")) {
            // The type of the first page.
            file.seek(100);
            file.write(0xff);
        }
        assertThat(isDamage(database)).as("corrupt").isTrue();

        Files.createDirectory(database.wal());
        assertThat(isDamage(database)).as("unreadable").isFalse();
        database.close();
    }

    /** An older {@code sqlite3} that gets the lock deletes the WAL that the member writes to. */
    @Test
    void theDatabaseStaysLockedAfterACheck(@TempDir Path directory) throws Exception {
        Table table = new Table(0, "key", Table.KeyOrder.ANY);
        StorageConfig config = new StorageConfig(directory, List.of(table), 1L << 30, Map.of());
        Path file = directory.resolve(Database.FILE_NAME);
        try (StateMachineStorage storage = new SqliteStorageProvider().open(config)) {
            WriteBatch batch = new WriteBatch();
            for (int i = 0; i < 100; i++) {
                batch.put(table, new byte[] {(byte) i}, new byte[2000]);
            }
            storage.commit(batch);
        }
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(bytes.length() - Database.PAGE_BYTES);
            bytes.write(0xff);
        }

        try (StateMachineStorage storage = new SqliteStorageProvider().open(config)) {
            storage.openReadView().close();
            assertThatThrownBy(() -> storage.rewrite(() -> false))
                    .isInstanceOfSatisfying(
                            StorageException.class,
                            e -> assertThat(e.isDamage()).isTrue());

            Process other = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-cp",
                            System.getProperty("java.class.path"),
                            OtherProgram.class.getName(),
                            file.toString())
                    .redirectErrorStream(true)
                    .start();
            String output = new String(other.getInputStream().readAllBytes(), UTF_8);
            assertThat(other.waitFor()).as(output).isZero();
        }
    }

    static final class OtherProgram {
        public static void main(String[] arguments) throws IOException {
            try (RandomAccessFile file = new RandomAccessFile(arguments[0], "rw")) {
                if (file.getChannel().tryLock() != null) {
                    throw new IllegalStateException("the database is not locked");
                }
            }
        }
    }

    private static boolean isDamage(Database database) {
        return SqliteFailures.of(
                        new SQLiteException("malformed", SQLiteErrorCode.SQLITE_CORRUPT), "read from", database)
                .isDamage();
    }
}

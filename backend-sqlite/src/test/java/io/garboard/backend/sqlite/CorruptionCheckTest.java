package io.garboard.backend.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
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
    }

    private static boolean isDamage(Database database) {
        return SqliteFailures.of(
                        new SQLiteException("malformed", SQLiteErrorCode.SQLITE_CORRUPT), "read from", database.file())
                .isDamage();
    }
}

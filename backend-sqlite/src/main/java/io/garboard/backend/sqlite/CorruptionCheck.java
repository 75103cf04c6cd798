package io.garboard.backend.sqlite;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * Distinguishes real corruption from a read that failed with EIO, which SQLite also reports as SQLITE_CORRUPT. This
 * keeps an intact backend from being rebuilt.
 */
final class CorruptionCheck {

    private CorruptionCheck() {}

    /**
     * Returns whether the files are readable but fail SQLite's integrity check. Reading them releases SQLite's POSIX
     * locks, so call this only after a failure that stops the member.
     */
    static boolean confirms(Path database) {
        return isReadable(database) && failsIntegrityCheck(database) && isReadable(database);
    }

    private static boolean isReadable(Path database) {
        for (Path file : List.of(database, Path.of(database + "-wal"))) {
            try (InputStream in = new FileInputStream(file.toFile())) {
                in.transferTo(OutputStream.nullOutputStream());
            } catch (IOException e) {
                if (!Files.notExists(file)) {
                    return false;
                }
            }
        }
        return true;
    }

    private static boolean failsIntegrityCheck(Path database) {
        try (Connection connection = Database.openReader(database);
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery("PRAGMA integrity_check(1)")) {
            return result.next() && !"ok".equals(result.getString(1));
        } catch (SQLException e) {
            return SqliteFailures.isDamage(e);
        }
    }
}

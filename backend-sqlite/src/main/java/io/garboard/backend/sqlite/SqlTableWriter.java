package io.garboard.backend.sqlite;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Writes to one of the two SQL tables behind a {@link TableRows}. Operations are collected in a JDBC batch until
 * {@link #flush}, which saves much of the driver's work per row. Switching between puts and deletes also flushes, so
 * that the later of two writes to a key wins. Confined to its {@link Writer}.
 */
final class SqlTableWriter {

    private final PreparedStatement put;
    private final PreparedStatement delete;
    private @Nullable PreparedStatement waiting;

    SqlTableWriter(Connection connection, String putSql, String deleteSql) throws SQLException {
        put = connection.prepareStatement(putSql);
        delete = connection.prepareStatement(deleteSql);
    }

    void put(long row, byte[] value) throws SQLException {
        switchTo(put);
        put.setLong(1, row);
        put.setBytes(2, value);
        put.addBatch();
    }

    void put(byte[] key, byte[] value) throws SQLException {
        switchTo(put);
        put.setBytes(1, key);
        put.setBytes(2, value);
        put.addBatch();
    }

    void delete(long row) throws SQLException {
        switchTo(delete);
        delete.setLong(1, row);
        delete.addBatch();
    }

    void delete(byte[] key) throws SQLException {
        switchTo(delete);
        delete.setBytes(1, key);
        delete.addBatch();
    }

    @SuppressWarnings("ReferenceEquality") // a batch belongs to one statement object
    private void switchTo(PreparedStatement statement) throws SQLException {
        if (waiting != statement) {
            flush();
            waiting = statement;
        }
    }

    void flush() throws SQLException {
        if (waiting != null) {
            waiting.executeBatch();
            waiting = null;
        }
    }
}

package io.garboard.backend.sqlite;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** Scans one of the two SQL tables behind a {@link TableRows}. The caller holds the {@link Reader}'s monitor. */
final class RowStream {

    private static final byte[] EMPTY = {};

    private final Reader reader;
    private final String sql;
    private final PreparedStatement statement;
    private final ResultSet rows;
    private final boolean revisions;
    private byte @Nullable [] key;
    private boolean closed;

    private RowStream(Reader reader, String sql, PreparedStatement statement, boolean revisions) throws SQLException {
        this.reader = reader;
        this.sql = sql;
        this.statement = statement;
        this.rows = statement.executeQuery();
        this.revisions = revisions;
        reader.started(this);
    }

    /** Opens a scan of the rows with revision keys, from rowid {@code from}. It starts before the first row. */
    static RowStream ofRevisions(Reader reader, TableRows table, long from) throws SQLException {
        PreparedStatement statement = reader.take(table.scanRevisions);
        statement.setLong(1, from);
        return new RowStream(reader, table.scanRevisions, statement, true);
    }

    /** Opens a scan of the rows whose keys are stored as blobs, from {@code from}. It starts before the first row. */
    static RowStream ofRows(Reader reader, TableRows table, byte[] from) throws SQLException {
        PreparedStatement statement = reader.take(table.scanRows);
        statement.setBytes(1, from);
        return new RowStream(reader, table.scanRows, statement, false);
    }

    /** Moves to the next row and returns its key, or null at the end. */
    byte @Nullable [] advance() throws SQLException {
        if (!rows.next()) {
            key = null;
        } else {
            key = revisions ? RevisionKey.unpack(rows.getLong(1)) : orEmpty(rows.getBytes(1));
        }
        return key;
    }

    /** Returns the current row's key, or null if there is no current row. */
    byte @Nullable [] key() {
        return key;
    }

    byte[] value() throws SQLException {
        return orEmpty(rows.getBytes(2));
    }

    /** Converts the null that the driver returns for an empty blob to an empty array. */
    static byte[] orEmpty(byte @Nullable [] blob) {
        return blob == null ? EMPTY : blob;
    }

    void close() throws SQLException {
        if (!closed) {
            closed = true;
            reader.ended(this);
            rows.close();
            reader.putBack(sql, statement);
        }
    }
}

package io.garboard.core.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.garboard.bolt.BoltWriter;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.raft.Membership;
import io.garboard.core.row.Revision;
import io.garboard.core.storage.ChecksummedStorage;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.ValueTarget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Copies a view into a bbolt database in etcd's format, a few rows at a time. The tables already have etcd's names and
 * row formats. The copy adds the {@code confState} row, in which etcd expects the Raft membership.
 *
 * <p>Source: etcd's {@code server/storage/schema}.
 */
final class StateCopy implements ValueTarget {

    private static final List<Table> BY_NAME =
            Tables.ALL.stream().sorted(Comparator.comparing(Table::name)).toList();
    private static final byte[] EMPTY = {};
    /** The revision of a store that has never been written to. */
    private static final long FIRST_REVISION = 1;

    private static final byte[] CONF_STATE_KEY = "confState".getBytes(US_ASCII);

    private final ReadView view;
    private final BoltWriter writer;
    private final long afterRevision;
    private long lastRevision;
    private long copiedBytes;
    private int next;
    private @Nullable RowCursor cursor;
    private byte[] key = {};

    /** Creates a copier that omits the rows of the {@code key} table up to {@code afterRevision} (0 omits none). */
    StateCopy(ReadView view, BoltWriter writer, long afterRevision) {
        this.view = view;
        this.writer = writer;
        this.afterRevision = afterRevision;
        this.lastRevision = Math.max(FIRST_REVISION, afterRevision);
    }

    long lastRevision() {
        return lastRevision;
    }

    long copiedBytes() {
        return copiedBytes;
    }

    /** Copies up to {@code rows} rows, counting the whole meta table as one. Returns false once all are copied. */
    boolean copy(int rows) throws StorageException, IOException {
        try {
            for (int i = 0; i < rows; i++) {
                RowCursor current = cursor;
                if (current != null && current.next()) {
                    key = current.key();
                    if (BY_NAME.get(next - 1).equals(Tables.CLUSTER)
                            && (ClusterMembership.isLogMetadataKey(key) || ClusterMembership.isVersionKey(key))) {
                        continue;
                    }
                    lastRevision = BY_NAME.get(next - 1).equals(Tables.KEY) ? Revision.mainOf(key) : lastRevision;
                    if (writer.isMeasuring()) {
                        room(current.valueSize());
                    } else {
                        current.value(this);
                    }
                } else if (!nextTable()) {
                    return false;
                }
            }
            return true;
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private boolean nextTable() throws StorageException, IOException {
        if (cursor != null) {
            cursor.close();
            cursor = null;
        }
        if (next == BY_NAME.size()) {
            return false;
        }
        Table table = BY_NAME.get(next++);
        if (afterRevision > 0 && table.equals(Tables.KEY)) {
            writer.beginBucket(ClientSnapshots.CHANGES_MARKER);
        }
        writer.beginBucket(table.name());
        if (table.equals(Tables.META)) {
            copyMeta();
        } else {
            // A full copy must scan without bounds, since only such a scan is verified against the table's digest.
            boolean isKey = table.equals(Tables.KEY);
            cursor = view.scan(table, isKey && afterRevision > 0 ? Revision.key(afterRevision + 1, 0) : EMPTY, null);
        }
        return true;
    }

    /** Copies the {@code meta} table, adding {@code confState} and omitting rows that are local to this backend. */
    private void copyMeta() throws StorageException, IOException {
        TreeMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        try (RowCursor meta = view.scan(Tables.META, EMPTY, null)) {
            while (meta.next()) {
                if (!ChecksummedStorage.isMark(meta.key()) && !LocalRows.contains(Tables.META, meta.key())) {
                    rows.put(meta.key(), meta.value());
                }
            }
        }
        rows.put(
                CONF_STATE_KEY,
                confStateJson(ClusterMembership.raftMembership(view)).getBytes(US_ASCII));
        for (var row : rows.entrySet()) {
            writer.put(row.getKey(), row.getValue().length).put(row.getValue());
        }
    }

    /** Encodes the membership as JSON, the way etcd stores Raft's ConfState. */
    private static String confStateJson(Membership membership) {
        return "{\"voters\":" + numbers(membership.voters())
                + (membership.learners().isEmpty() ? "" : ",\"learners\":" + numbers(membership.learners()))
                + ",\"auto_leave\":false}";
    }

    private static String numbers(List<Long> ids) {
        return ids.stream().map(Long::toUnsignedString).collect(Collectors.joining(",", "[", "]"));
    }

    @Override
    public ByteBuffer room(int sizeBytes) {
        copiedBytes += sizeBytes;
        try {
            return writer.put(key, sizeBytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

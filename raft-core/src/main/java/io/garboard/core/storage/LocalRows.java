package io.garboard.core.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The meta rows that describe one backend and are not replicated: the index checkpoint, table digests and WAL ID.
 *
 * <p>All keys begin with {@code key_index}. Earlier releases leave that range out of snapshots and delete it at
 * startup, so a rollback cannot leave a stale row behind.
 */
public final class LocalRows {

    /**
     * The key prefix of the index checkpoint's rows. It must differ from the prefix that an earlier release uses,
     * because after a rollback that release would keep such rows without updating them.
     */
    public static final String CHECKPOINT = "key_index-c2.";

    private static final Logger LOG = LoggerFactory.getLogger(LocalRows.class);
    private static final byte[] FIRST = "key_index".getBytes(US_ASCII);
    private static final byte[] END = "key_index0".getBytes(US_ASCII);

    static final byte[] DIGESTS = "key_index-digests-2".getBytes(US_ASCII);

    private LocalRows() {}

    public static boolean contains(Table table, byte[] key) {
        return table.equals(Tables.META)
                && Arrays.compareUnsigned(key, FIRST) >= 0
                && Arrays.compareUnsigned(key, END) < 0;
    }

    /**
     * Deletes the member-local rows, so that the next start reads and verifies every row. Keeps the WAL ID, and the
     * digests of a {@link VerifiedStorage}. Only logs a failure. There must be no concurrent writer.
     */
    public static void delete(StateMachineStorage backend) {
        deleteRows(backend, false);
    }

    /** Deletes the member-local rows that other releases have left. Keeps the index checkpoint and the WAL ID. */
    public static void deleteAllButCheckpoint(StateMachineStorage backend) {
        deleteRows(backend, true);
    }

    private static void deleteRows(StateMachineStorage backend, boolean keepCheckpoint) {
        WriteBatch batch = new WriteBatch();
        try (ReadView view = backend.openReadView();
                RowCursor rows = view.scan(Tables.META, FIRST, END)) {
            while (rows.next()) {
                boolean kept = keepCheckpoint && new String(rows.key(), US_ASCII).startsWith(CHECKPOINT);
                if (!kept && !Arrays.equals(rows.key(), walId())) {
                    batch.delete(Tables.META, rows.key());
                }
            }
            if (!batch.isEmpty()) {
                DirectCommits.commit(backend, batch);
            }
        } catch (StorageException e) {
            LOG.warn("failed to delete the stored key index: {}", e.getMessage());
        }
    }

    /** Returns the key of the row that identifies the WAL to which the backend belongs. */
    public static byte[] walId() {
        return "key_index-wal".getBytes(US_ASCII);
    }
}

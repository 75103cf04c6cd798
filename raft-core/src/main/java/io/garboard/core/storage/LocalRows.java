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
 * Rows of table meta that describe one engine and are not replicated state: the index checkpoint, the table digests and the
 * WAL id.
 *
 * <p>All keys begin with {@code key_index}. Earlier releases leave that range out of snapshots and delete it at startup, so a
 * rollback cannot leave a stale row behind.
 */
public final class LocalRows {

    /** The prefix of the index checkpoint's rows. Not format 3's, which its release would keep without updating. */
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

    /** Deletes all but the WAL id, so that the next start reads and verifies every row. Nobody else may write meanwhile. */
    public static void delete(StateMachineStorage engine) {
        deleteRows(engine, false);
    }

    /** Frees the space of rows that other releases have left, such as their stored index. */
    public static void deleteAllButCheckpoint(StateMachineStorage engine) {
        deleteRows(engine, true);
    }

    private static void deleteRows(StateMachineStorage engine, boolean keepCheckpoint) {
        WriteBatch batch = new WriteBatch();
        try (ReadView view = engine.openReadView();
                RowCursor rows = view.scan(Tables.META, FIRST, END)) {
            while (rows.next()) {
                boolean kept = keepCheckpoint && new String(rows.key(), US_ASCII).startsWith(CHECKPOINT);
                if (!kept && !Arrays.equals(rows.key(), walId())) {
                    batch.delete(Tables.META, rows.key());
                }
            }
            if (!batch.isEmpty()) {
                DirectCommits.commit(engine, batch);
            }
        } catch (StorageException e) {
            LOG.warn("failed to delete the stored key index: {}", e.getMessage());
        }
    }

    /** The key of the row that names the WAL which this engine belongs to. */
    public static byte[] walId() {
        return "key_index-wal".getBytes(US_ASCII);
    }
}

package io.garboard.backend.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageConfig;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The header and the schema have no checksum. A member is rebuilt only if their corruption is reported as damage. A
 * page's wrong cell count only hides rows, here as elsewhere, which the member finds by its own digests.
 */
class FirstPageTest {

    private static final Table TABLE = new Table(0, "key", Table.KeyOrder.ANY);
    private static final byte[] KEY = {1};
    private static final byte[] VALUE = {2};

    @TempDir
    private Path directory;

    @Test
    void aFlippedBitInTheHeaderIsHarmlessOrDamage() throws Exception {
        assertHarmlessOrDamage(intact(), IntStream.range(0, 100));
    }

    @Test
    void aFlippedBitInTheSchemaIsHarmlessOrDamage() throws Exception {
        byte[] intact = intact();
        int cellsBegin = ByteBuffer.wrap(intact).getShort(105);
        assertHarmlessOrDamage(intact, IntStream.range(cellsBegin, Database.PAGE_BYTES));
    }

    private byte[] intact() throws StorageException, IOException {
        try (StateMachineStorage storage = open()) {
            put(storage, KEY);
        }
        return Files.readAllBytes(directory.resolve(Database.FILE_NAME));
    }

    private void assertHarmlessOrDamage(byte[] intact, IntStream offsets) throws IOException {
        List<String> others = new ArrayList<>();
        for (int offset : offsets.toArray()) {
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                byte[] flipped = intact.clone();
                flipped[offset] ^= (byte) (1 << bit);
                Files.deleteIfExists(directory.resolve(Database.FILE_NAME + "-wal"));
                Files.write(directory.resolve(Database.FILE_NAME), flipped);
                try (StateMachineStorage storage = open()) {
                    put(storage, new byte[] {3});
                    try (ReadView view = storage.openReadView()) {
                        assertThat(view.get(TABLE, KEY)).isEqualTo(VALUE);
                    }
                } catch (StorageException e) {
                    if (!e.isDamage()) {
                        others.add("byte " + offset + ", bit " + bit + ": " + e.getMessage());
                    }
                } catch (AssertionError e) {
                    others.add("byte " + offset + ", bit " + bit + ": the row is wrong");
                }
            }
        }
        assertThat(others).isEmpty();
    }

    private StateMachineStorage open() throws StorageException {
        return new SqliteStorageProvider().open(new StorageConfig(directory, List.of(TABLE), 1L << 30, Map.of()));
    }

    private static void put(StateMachineStorage storage, byte[] key) throws StorageException {
        WriteBatch batch = new WriteBatch();
        batch.put(TABLE, key, VALUE);
        storage.commit(batch);
    }
}

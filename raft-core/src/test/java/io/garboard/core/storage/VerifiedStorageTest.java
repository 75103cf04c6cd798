package io.garboard.core.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class VerifiedStorageTest {

    private static final List<Table> TABLES = List.of(Tables.KEY, Tables.META, Tables.LEASE);

    private final InMemoryStorage backend = new InMemoryStorage();

    static LongStream seeds() {
        Long only = Long.getLong("seed");
        return only == null ? LongStream.rangeClosed(1, 40) : LongStream.of(only);
    }

    /** Batches insert, overwrite and delete, also the same row twice and rows that do not exist. */
    @ParameterizedTest(name = "replay with -Dtest=VerifiedStorageTest -Dseed={0}")
    @MethodSource("seeds")
    void anyWritesVerifyAndAnyLostRowIsFound(long seed) throws StorageException {
        SplittableRandom random = new SplittableRandom(seed);
        StateMachineStorage storage = VerifiedStorage.of(backend);
        for (int round = 1; round <= 30; round++) {
            WriteBatch batch = new WriteBatch();
            for (int left = random.nextInt(12); left > 0; left--) {
                Table table = TABLES.get(random.nextInt(TABLES.size()));
                byte[] key = {1, (byte) random.nextInt(round)};
                if (random.nextInt(3) == 0) {
                    batch.delete(table, key);
                } else {
                    batch.put(table, key, new byte[] {(byte) random.nextInt(3)});
                }
            }
            storage.commit(batch);
            if (random.nextInt(8) == 0) {
                // An earlier release deletes the digests.
                delete(Tables.META, LocalRows.DIGESTS);
                storage = VerifiedStorage.of(backend);
            } else if (random.nextInt(4) == 0) {
                storage = VerifiedStorage.of(backend);
            }
            for (Table table : TABLES) {
                verify(storage, table);
            }
        }

        Table table = TABLES.get(random.nextInt(TABLES.size()));
        put(storage, table, 100, 1);
        List<byte[]> keys =
                keys(storage, table).stream().filter(key -> key[0] == 1).toList();
        delete(table, keys.get(random.nextInt(keys.size())));
        put(storage, table, 101, 1);

        VerifiedStorage reopened = VerifiedStorage.of(backend);
        assertDamaged(reopened, table);
        reopened.drop(List.of());
        verify(VerifiedStorage.of(backend), table);
    }

    @Test
    void anEarlierValueWithAValidChecksumIsFound() throws StorageException {
        StateMachineStorage storage = VerifiedStorage.of(backend);
        put(storage, Tables.AUTH, 1, 1);

        put(ChecksummedStorage.of(backend), Tables.AUTH, 1, 0);

        assertDamaged(storage, Tables.AUTH);
    }

    @Test
    void copiesDoNotSeeTheDigests() throws StorageException {
        StateMachineStorage storage = VerifiedStorage.of(backend);
        put(storage, Tables.KEY, 1, 1);

        assertThat(keys(backend, Tables.META)).contains(LocalRows.DIGESTS);
        assertThat(keys(storage, Tables.META)).doesNotContain(LocalRows.DIGESTS);
    }

    private static void assertDamaged(StateMachineStorage storage, Table table) {
        assertThatThrownBy(() -> verify(storage, table))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.isDamage()).isTrue())
                .hasMessageContaining("table " + table.name() + " has missing or stale rows");
    }

    private static void verify(StateMachineStorage storage, Table table) throws StorageException {
        try (ReadView view = storage.openReadView()) {
            VerifiedStorage.verify(view, table, () -> false);
        }
    }

    private static List<byte[]> keys(StateMachineStorage storage, Table table) throws StorageException {
        List<byte[]> keys = new ArrayList<>();
        try (ReadView view = storage.openReadView();
                RowCursor rows = view.scan(table, new byte[0], null)) {
            while (rows.next()) {
                keys.add(rows.key());
            }
        }
        return keys;
    }

    private static void put(StateMachineStorage storage, Table table, int key, int value) throws StorageException {
        WriteBatch batch = new WriteBatch();
        batch.put(table, new byte[] {1, (byte) key}, new byte[] {(byte) value});
        storage.commit(batch);
    }

    private void delete(Table table, byte[] key) throws StorageException {
        WriteBatch batch = new WriteBatch();
        batch.delete(table, key);
        backend.commit(batch);
    }
}

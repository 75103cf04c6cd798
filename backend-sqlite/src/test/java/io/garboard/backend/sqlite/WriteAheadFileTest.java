package io.garboard.backend.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageConfig;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageFiles;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteAheadFileTest {

    private static final Table KEY = new Table(0, "key", Table.KeyOrder.ASCENDING);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    /** Views that overlap without a pause keep SQLite from ever starting the file anew by itself. */
    @Test
    void staysBoundedWhileViewsComeAndGoWithoutAPause() throws Exception {
        ExecutorService threads = Executors.newSingleThreadExecutor();
        try (StateMachineStorage storage = open()) {
            int commits = 0;
            putMegabyte(storage, commits++);
            ReadView view = storage.openReadView();
            while (walBytes() <= 128L << 20) {
                assertThat(commits).as("commits while the file grows").isLessThan(200);
                putMegabyte(storage, commits++);
                ReadView next = storage.openReadView();
                view.close();
                view = next;
            }
            view.close();
            AtomicBoolean stop = new AtomicBoolean();
            CountDownLatch started = new CountDownLatch(1);
            Future<?> reading = threads.submit(() -> readWithoutAPause(storage, started, stop));
            started.await();
            // On a busy machine the reader can outlast a truncation's wait, which is repeated after every 64 MiB.
            while (walBytes() > 64L << 20 && commits < 1_000) {
                putMegabyte(storage, commits++);
            }
            stop.set(true);
            reading.get();
            assertThat(walBytes()).isLessThanOrEqualTo(64L << 20);
        } finally {
            threads.shutdownNow();
        }
    }

    private long walBytes() throws IOException {
        return Files.size(directory.resolve("data.db-wal"));
    }

    /** Closes each view only after it has opened the next. */
    private static int readWithoutAPause(StateMachineStorage storage, CountDownLatch started, AtomicBoolean stop)
            throws StorageException {
        int views = 0;
        ReadView view = storage.openReadView();
        started.countDown();
        while (!stop.get()) {
            ReadView next = storage.openReadView();
            assertThat(view.get(KEY, revision(1))).hasSize(64 << 10);
            view.close();
            view = next;
            views++;
        }
        view.close();
        return views;
    }

    /** One key in each half of the table, in between each other. */
    @Test
    void bothHalvesOfATableAreWalkedAsOne() throws StorageException {
        try (StateMachineStorage storage = open()) {
            WriteBatch batch = new WriteBatch();
            for (int main = 0; main < 10; main++) {
                batch.put(KEY, revision(main), new byte[] {1});
                batch.put(KEY, new byte[] {0, 0, 0, 0, 0, 0, 0, (byte) main, '_'}, new byte[] {2});
            }
            storage.commit(batch);
            try (ReadView view = storage.openReadView();
                    RowCursor cursor = view.scan(KEY, new byte[8], new byte[] {0, 0, 0, 0, 0, 0, 0, 7, '_', 0})) {
                for (int main = 0; main < 8; main++) {
                    assertThat(cursor.next()).isTrue();
                    assertThat(cursor.key()).hasSize(9);
                    assertThat(cursor.value()).containsExactly(2);
                    if (main < 7) {
                        assertThat(cursor.next()).isTrue();
                        assertThat(cursor.key()).isEqualTo(revision(main));
                        assertThat(cursor.value()).containsExactly(1);
                    }
                }
                assertThat(cursor.next()).isFalse();
            }
        }
    }

    /** A checkpoint can fail, and a failed commit must have applied nothing. */
    @Test
    void aCheckpointPrecedesTheBatch() throws Exception {
        try (StateMachineStorage storage = open();
                RandomAccessFile wal =
                        new RandomAccessFile(directory.resolve("data.db-wal").toFile(), "rw")) {
            putMegabyte(storage, 0);
            wal.setLength(200L << 20);
            putMegabyte(storage, 1);
            assertThat(wal.length()).isBetween(1L << 20, 2L << 20);
        }
    }

    @Test
    void commitsAreCheckpointedSoThatTheFileIsReused() throws Exception {
        try (StateMachineStorage storage = open()) {
            for (int i = 0; i < 40; i++) {
                putMegabyte(storage, i);
            }
            assertThat(Files.size(directory.resolve("data.db-wal"))).isLessThan(20L << 20);
            assertThat(Files.size(directory.resolve("data.db"))).isGreaterThan(20L << 20);
        }
    }

    @Test
    void aSyncRepairsAFailedFsync() throws Exception {
        try (StateMachineStorage storage = open()) {
            putMegabyte(storage, 0);
            StorageFiles.noteFailedForce(directory);
            storage.sync();
            assertThat(StorageFiles.hasFailedForce(directory)).isFalse();
        }
    }

    /** The member stops only for a failed commit, but a defragmentation fsyncs too. */
    @Test
    void noCommitFollowsAFailedFsync() throws Exception {
        try (StateMachineStorage storage = open()) {
            putMegabyte(storage, 0);
            Path wal = directory.resolve("data.db-wal");
            Path aside = Files.move(wal, directory.resolve("aside"));
            Files.createDirectory(wal);
            assertThatThrownBy(storage::sync).hasMessageContaining("cannot fsync");
            Files.move(aside, wal, StandardCopyOption.REPLACE_EXISTING);
            assertThatThrownBy(() -> putMegabyte(storage, 1)).hasMessageContaining("cannot fsync");
        }
    }

    private StateMachineStorage open() throws StorageException {
        return new SqliteStorageProvider().open(new StorageConfig(directory, List.of(KEY), 1L << 30, Map.of()));
    }

    private static byte[] revision(long main) {
        return ByteBuffer.allocate(17).putLong(main).put((byte) '_').putLong(0).array();
    }

    private static void putMegabyte(StateMachineStorage storage, int number) throws StorageException {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < 16; i++) {
            batch.put(KEY, revision(number * 16L + i), new byte[64 << 10]);
        }
        storage.commit(batch);
    }
}

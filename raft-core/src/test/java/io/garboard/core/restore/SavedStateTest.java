package io.garboard.core.restore;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.garboard.bolt.BoltWriter;
import io.garboard.core.backup.ClientSnapshots;
import io.garboard.core.backup.StreamAbort;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.Reencryption;
import io.garboard.core.encryption.EncryptionStore;
import io.garboard.core.error.EtcdError;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.row.Revision;
import io.garboard.core.service.SnapshotStream;
import io.garboard.core.storage.BackendCommitLoop;
import io.garboard.core.storage.BackendLoader;
import io.garboard.core.storage.BatchRows;
import io.garboard.core.storage.BufferLimits;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.DirectCommits;
import io.garboard.core.storage.InMemoryStorage;
import io.garboard.core.storage.RowWriter;
import io.garboard.core.storage.StorageFaultListener.Decision;
import io.garboard.core.storage.Tables;
import io.garboard.core.task.SteppedThreads;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.etcd.rpc.SnapshotResponse;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A state on its way to a client, and out of the file again. Replay with {@code -Dseed=N}. */
class SavedStateTest {

    private static final int REVISIONS = 600;
    private static final int DAMAGES = Integer.getInteger("damages", Boolean.getBoolean("thorough") ? 1_000 : 100);
    /** What the client has not taken yet. */
    private static final int WAITING_BYTES_MAX = 3 << 20;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    private final SteppedThreads threads = new SteppedThreads();
    private final InMemoryStorage backend = new InMemoryStorage();
    private final SplittableRandom random = new SplittableRandom(Long.getLong("seed", 1));
    private int calls;

    @BeforeEach
    void fill() throws IOException, StorageException {
        BackendLoader loader = new BackendLoader(backend, Runnable::run);
        for (long revision = 2; revision < REVISIONS + 2; revision++) {
            byte[] key = ("key/" + revision % 100).getBytes(US_ASCII);
            int size = random.nextInt(20) == 0 ? random.nextInt(50_000) : random.nextInt(2_000);
            KeyValue.Builder row = KeyValue.newBuilder().setKey(ByteString.copyFrom(key));
            if (revision % 7 == 0) {
                loader.put(
                        Tables.KEY,
                        Revision.tombstoneKey(revision, 0),
                        row.build().toByteArray());
            } else {
                row.setModRevision(revision).setValue(ByteString.copyFrom(new byte[size]));
                loader.put(Tables.KEY, Revision.key(revision, 0), row.build().toByteArray());
            }
        }
        loader.put(Tables.LEASE, new byte[8], new byte[] {8, 1});
        loader.put(Tables.META, "finishedCompactRev".getBytes(US_ASCII), Revision.key(5, 0));
        loader.finish();
    }

    private ClientSnapshots snapshots() throws StorageException {
        return snapshots(storage());
    }

    private BufferedStorage storage() throws StorageException {
        return new BufferedStorage(
                backend,
                BufferLimits.DEFAULT,
                new BackendCommitLoop(threads, () -> 0L, DurationObserver.NONE, (_, _) -> Decision.STOP));
    }

    private ClientSnapshots snapshots(BufferedStorage storage) {
        return new ClientSnapshots(threads, storage, (reason, cause) -> {
            throw new AssertionError(reason, cause);
        });
    }

    private Path save() throws StorageException, IOException {
        return save(0);
    }

    private Path save(long afterRevision) throws StorageException, IOException {
        Path file = directory.resolve("saved-" + afterRevision);
        SnapshotStream stream = snapshots().open(() -> 0, afterRevision, () -> calls++);
        try (OutputStream out = Files.newOutputStream(file)) {
            while (!stream.isComplete()) {
                threads.runAll();
                long waiting = 0;
                for (SnapshotResponse next = stream.poll(); next != null; next = stream.poll()) {
                    next.getBlob().writeTo(out);
                    waiting += next.getBlob().size();
                }
                assertThat(waiting).isBetween(1L, (long) WAITING_BYTES_MAX);
                assertThat(stream.failure()).isNull();
            }
        }
        assertThat(calls).isPositive();
        return file;
    }

    private static Map<String, String> rows(StateMachineStorage storage) throws StorageException {
        Map<String, String> rows = new TreeMap<>();
        try (ReadView view = storage.openReadView()) {
            for (Table table : Tables.ALL) {
                try (RowCursor cursor = view.scan(table, new byte[0], null)) {
                    while (cursor.next()) {
                        rows.put(
                                table.name() + HexFormat.of().formatHex(cursor.key()),
                                HexFormat.of().formatHex(cursor.value()));
                    }
                }
            }
        }
        return rows;
    }

    /** What the log may hold is another matter for another log: a release that knows less can restore the state. */
    @Test
    void commandFormatAndClusterVersionAreNotRestored() throws Exception {
        WriteBatch batch = new WriteBatch();
        RowWriter rows = new BatchRows(batch);
        ClusterMembership members = new ClusterMembership(rows, 2);
        members.agree("3.6.0", 2);
        members.downgrade("3.6.0");
        backend.commit(batch);
        InMemoryStorage restored = new InMemoryStorage();
        try (SavedState state = SavedState.open(save(), false)) {
            state.fill(restored, _ -> {});
        }
        ClusterMembership older = new ClusterMembership(rows, 1);
        try (ReadView view = restored.openReadView()) {
            older.load(view);
        }
        assertThat(older.clusterVersion()).isEmpty();
        assertThat(older.downgradeTarget()).isEmpty();
        assertThat(older.commandFormat()).isEqualTo(1);
    }

    @Test
    void snapshotRestoresAllRows() throws Exception {
        Path file = save();
        InMemoryStorage restored = new InMemoryStorage();
        try (SavedState state = SavedState.open(file, false)) {
            assertThat(state.check().revision()).isEqualTo(REVISIONS + 1);
            assertThat(state.check().sizeBytes()).isEqualTo(Files.size(file) - 32);
            state.fill(restored, _ -> {});
        }
        assertThat(rows(restored)).isEqualTo(rows(backend));
    }

    /** An etcd before 3.5.16 compacts away the newest rows if they are tombstones. */
    @Test
    void theRevisionIsThatOfACompactionAfterTheLastRow() throws Exception {
        WriteBatch batch = new WriteBatch();
        for (String name : List.of(BackendRestore.SCHEDULED_COMPACTION, BackendRestore.FINISHED_COMPACTION)) {
            batch.put(Tables.META, name.getBytes(US_ASCII), Revision.key(5_000, 0));
        }
        backend.commit(batch);
        InMemoryStorage restored = new InMemoryStorage();

        long revision = SavedState.open(save(), false).fill(restored, _ -> {});

        assertThat(revision).isEqualTo(5_000);
    }

    /** A day of changes every ten seconds has 8,640 files. */
    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
    void aLongChainIsRestoredWithFewFilesOpen() throws Exception {
        List<BackendRestore.Part> parts = new ArrayList<>();
        for (long after = 0; after < REVISIONS; after += 50) {
            Path file = save(after);
            parts.add(() -> {
                assertThat(openFiles()).isLessThanOrEqualTo(1);
                return SavedState.openPart(file);
            });
        }
        InMemoryStorage restored = new InMemoryStorage();
        assertThat(new BackendRestore(parts, Long.MAX_VALUE).into(restored, _ -> {}))
                .isEqualTo(REVISIONS + 1);
        assertThat(rows(restored)).isEqualTo(rows(backend));
        assertThat(openFiles()).isZero();
    }

    private long openFiles() throws IOException {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            return descriptors
                    .filter(descriptor -> {
                        try {
                            return Files.readSymbolicLink(descriptor).startsWith(directory);
                        } catch (IOException _) {
                            return false;
                        }
                    })
                    .count();
        }
    }

    /** The last one has no rows at all, like a new cluster's snapshot. */
    @Test
    void aChangeFileIsNoSnapshot() throws Exception {
        for (long after : new long[] {1, 5, 100, REVISIONS + 1}) {
            Path file = save(after);
            assertThatThrownBy(() -> SavedState.open(file, true)).hasMessageContaining("is a change file");
        }
    }

    @Test
    void alarmsAreNotRestored() throws Exception {
        WriteBatch batch = new WriteBatch();
        for (AlarmType type : List.of(AlarmType.CORRUPT, AlarmType.NOSPACE)) {
            batch.put(
                    Tables.ALARM,
                    AlarmMember.newBuilder().setAlarm(type).build().toByteArray(),
                    new byte[0]);
        }
        backend.commit(batch);
        Path file = save();
        InMemoryStorage restored = new InMemoryStorage();
        BackendRestore restore = new BackendRestore(List.of(() -> SavedState.open(file, false)), Long.MAX_VALUE);
        restore.into(restored, _ -> {});

        assertThat(rows(restored).keySet()).noneMatch(row -> row.startsWith(Tables.ALARM.name()));
        assertThat(restore.warnings()).singleElement().asString().contains("CORRUPT alarm");
    }

    @Test
    void aCopyHasItsNameOnlyOnceItIsComplete() throws Exception {
        Path target = directory.resolve("plain.db");
        try (SavedState state = SavedState.open(save(), false)) {
            state.copy(target, row -> {
                assertThat(target).doesNotExist();
                return row;
            });
        }
        SavedState.open(target, false).close();
    }

    @Test
    void aCopyReplacesNoFile() throws Exception {
        Path other = Files.writeString(directory.resolve("other"), "precious");
        try (SavedState state = SavedState.open(save(), false)) {
            assertThatThrownBy(() -> state.copy(other, row -> row)).isInstanceOf(FileAlreadyExistsException.class);
            assertThat(other).hasContent("precious");
            Path broken = directory.resolve("broken");
            int[] rows = new int[1];
            assertThatThrownBy(() -> state.copy(broken, row -> {
                        if (rows[0]++ > REVISIONS) {
                            throw new IOException("no key");
                        }
                        return row;
                    }))
                    .hasMessage("no key");
            assertThat(broken).doesNotExist();
        }
    }

    /** Of a state that has changed, and of one whose hash nobody looks at. */
    @Test
    void corruptSnapshotErrorNamesTheFile() throws Exception {
        Path file = save();
        byte[] whole = Files.readAllBytes(file);
        int found = 0;
        for (int i = 0; i < DAMAGES; i++) {
            byte[] damaged = damage(whole);
            Files.write(file, damaged);
            if (!Arrays.equals(whole, damaged)) {
                assertThatThrownBy(() -> SavedState.open(file, false))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining(file.toString());
            }
            try (SavedState state = SavedState.open(file, true)) {
                state.check();
            } catch (IOException e) {
                assertThat(e).hasMessageContaining(file.toString());
                found++;
            }
        }
        assertThat(found).isGreaterThan(DAMAGES / 5);
    }

    private byte[] damage(byte[] whole) {
        if (random.nextInt(10) == 0) {
            return Arrays.copyOf(whole, random.nextInt(whole.length));
        }
        byte[] damaged = whole.clone();
        int page = random.nextInt(whole.length / BoltWriter.PAGE_BYTES) * BoltWriter.PAGE_BYTES;
        damaged[page + random.nextInt(100)] ^= (byte) (1 << random.nextInt(8));
        return damaged;
    }

    @Test
    void largeRowsDoNotEnlargeTheQueue() throws Exception {
        WriteBatch batch = new WriteBatch();
        for (long revision = REVISIONS + 2; revision < REVISIONS + 22; revision++) {
            batch.put(Tables.KEY, Revision.key(revision, 0), new byte[1_000_000]);
        }
        DirectCommits.commit(backend, batch);

        assertThat(Files.size(save())).isGreaterThan(20_000_000);
    }

    @Test
    void abandonedSnapshotStreamsAreReleased() throws Exception {
        ClientSnapshots snapshots = snapshots();
        for (int i = 0; i < 20; i++) {
            SnapshotStream stream = snapshots.open(() -> 0, 0, () -> {});
            for (int steps = random.nextInt(5); steps > 0; steps--) {
                threads.step(_ -> 0);
            }
            stream.close();
            threads.runAll();
            assertThat(stream.poll()).isNull();
        }
        SnapshotStream last = snapshots.open(() -> 0, 0, () -> {});
        threads.runAll();
        assertThat(last.poll()).isNotNull();
        last.close();
    }

    @Test
    void aSnapshotWaitsForAWriteThatIsAcknowledgedBeforeItsIndexIsPublished() throws Exception {
        BufferedStorage storage = storage();
        long published = storage.applied().index();
        storage.applied(published + 1, 1);

        SnapshotStream stream = snapshots(storage).open(() -> published, 0, () -> {});
        threads.runAll();

        assertThat(stream.poll()).as("a piece from before the write's commit").isNull();
        assertThat(stream.failure()).isNull();
        stream.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void afterAReencryptionASnapshotWaitsForTheRowsThatTheLeaderHadCompacted(boolean isEncrypted) throws Exception {
        EncryptionState state = EncryptionState.newBuilder()
                .setReencryption(Reencryption.newBuilder().setComplete(isEncrypted))
                .build();
        putMeta(EncryptionStore.ROW_KEY, state.toByteArray());
        putMeta("scheduledCompactRev", Revision.key(300, 0));

        SnapshotStream stream = snapshots().open(() -> 0, 0, () -> {});
        threads.runAll();
        assertThat(stream.poll() == null).isEqualTo(isEncrypted);

        putMeta("scheduledCompactRev", Revision.key(400, 0));
        putMeta("finishedCompactRev", Revision.key(300, 0));
        threads.advanceTo(threads.nanoTime() + TimeUnit.SECONDS.toNanos(1));
        threads.runAll();
        assertThat(stream.poll()).isNotNull();
        stream.close();
    }

    private void putMeta(String key, byte[] value) throws StorageException {
        WriteBatch batch = new WriteBatch();
        batch.put(Tables.META, key.getBytes(US_ASCII), value);
        DirectCommits.commit(backend, batch);
    }

    @Test
    void concurrentSnapshotStreamsAreBounded() throws Exception {
        ClientSnapshots snapshots = snapshots();
        SnapshotStream first = snapshots.open(() -> 0, 0, () -> {});
        for (int i = 0; i < 3; i++) {
            assertThat(snapshots.open(() -> 0, 0, () -> {}).failure()).isNull();
        }
        assertThat(snapshots.open(() -> 0, 0, () -> {}).failure()).isEqualTo(EtcdError.TOO_MANY_REQUESTS);
        first.close();
        threads.runAll();
        assertThat(snapshots.open(() -> 0, 0, () -> {}).failure()).isNull();
    }

    private Path pack(String format, byte[] content, String... otherEntries) throws IOException {
        Path file = directory.resolve("packed");
        try (OutputStream raw = Files.newOutputStream(file);
                OutputStream out = format.equals("gz") ? new GZIPOutputStream(raw) : new ZipOutputStream(raw)) {
            if (out instanceof ZipOutputStream zip) {
                for (String name : otherEntries) {
                    zip.putNextEntry(new ZipEntry(name));
                }
                zip.putNextEntry(new ZipEntry("snapshots/on-demand"));
            }
            out.write(content);
        }
        return file;
    }

    @ParameterizedTest
    @ValueSource(strings = {"gz", "zip"})
    void aCompressedSnapshotIsRestored(String format, @TempDir Path temp) throws Exception {
        Path file = pack(format, Files.readAllBytes(save()), "snapshots/", "__MACOSX/._on-demand");
        InMemoryStorage restored = new InMemoryStorage();
        try (SavedState state = SavedState.open(file, false, temp)) {
            state.fill(restored, _ -> {});
        }
        assertThat(rows(restored)).isEqualTo(rows(backend));

        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) - 30));
        assertThatThrownBy(() -> SavedState.open(file, true, temp)).hasMessageContaining("archive: copy it again");
        assertThat(temp).isEmptyDirectory();
    }

    @Test
    void nonSnapshotFileIsRefusedWithTheReason() throws Exception {
        byte[] kine = ByteString.copyFromUtf8("SQLite format 3\0").toByteArray();
        assertRefused(pack("gz", kine), "unpack it first, beside its -wal file");
        assertRefused(pack("gz", new byte[100]), "does not hold an etcd snapshot");
        assertRefused(pack("gz", Files.readAllBytes(save(50))), "is a change file");
        byte[] snapshot = Files.readAllBytes(save());
        assertRefused(pack("zip", snapshot, "another"), "holds 2 files");
        // The page count becomes 2^32 larger.
        snapshot[60] = 1;
        assertRefused(pack("gz", snapshot), "limit of 64 GiB");
    }

    private static void assertRefused(Path file, String text) {
        for (boolean skipHash : List.of(false, true)) {
            assertThatThrownBy(() -> SavedState.open(file, skipHash)).hasMessageContaining(text);
        }
    }

    @Test
    void aFailedFirstReadClosesTheView() throws Exception {
        WriteBatch batch = new WriteBatch();
        batch.put(Tables.META, "scheduledCompactRev".getBytes(US_ASCII), new byte[1]);
        backend.commit(batch);
        SnapshotStream stream = snapshots().open(() -> 0, 0, () -> {});
        threads.runAll();

        assertThat(stream.failure()).isEqualTo(EtcdError.STOPPED);
        assertThat(backend.openViews()).isZero();
    }

    @Test
    void aStreamThatDropsItsLastChunksFails() throws Exception {
        SnapshotStream stream = snapshots().open(() -> 0, REVISIONS, () -> {});
        threads.runAll();
        StreamAbort.abort(stream, EtcdError.STOPPED);

        assertThat(stream.isComplete()).isFalse();
        assertThat(stream.failure()).isEqualTo(EtcdError.STOPPED);
    }

    @Test
    void aCopyKeepsAUserNamedLikeTheEncryptionRow() throws Exception {
        ByteString name = ByteString.copyFromUtf8("garboardEncryption");
        WriteBatch batch = new WriteBatch();
        batch.put(Tables.AUTH_USERS, name.toByteArray(), new byte[0]);
        batch.put(Tables.META, name.toByteArray(), new byte[0]);
        backend.commit(batch);
        Path copy = directory.resolve("copy");
        try (SavedState state = SavedState.open(save(), false)) {
            state.copy(copy, row -> row);
        }
        try (SavedState state = SavedState.open(copy, false)) {
            assertThat(state.rows(Tables.AUTH_USERS)).containsKey(name);
            assertThat(state.rows(Tables.META)).doesNotContainKey(name);
        }
    }
}

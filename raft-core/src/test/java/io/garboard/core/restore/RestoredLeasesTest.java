package io.garboard.core.restore;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.bolt.BoltFile;
import io.garboard.bolt.Buckets;
import io.garboard.core.row.Revision;
import io.garboard.core.storage.InMemoryStorage;
import io.garboard.core.storage.Tables;
import io.garboard.etcd.lease.Lease;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RestoredLeasesTest {

    private static final int MANY = 200_000;

    /** Has the leases from {@code firstId} to {@code lastId}, and at each of its revisions a new key with the lease of that id. */
    private record Backup(long firstId, long lastId, long ttl, long firstRevision, long lastRevision)
            implements Buckets {

        BackendRestore.Part part() {
            return () -> new SavedState(Path.of("backup"), this);
        }

        @Override
        public void read(String bucket, BoltFile.Rows rows) throws IOException {
            for (long id = firstId; id <= lastId && bucket.equals(Tables.LEASE.name()); id++) {
                Lease lease = Lease.newBuilder().setID(id).setTTL(ttl).build();
                rows.row(ByteBuffer.allocate(Long.BYTES).putLong(id).array(), ByteBuffer.wrap(lease.toByteArray()));
            }
            for (long at = firstRevision; at <= lastRevision && bucket.equals(Tables.KEY.name()); at++) {
                KeyValue row = KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8("/registry/events/default/" + at))
                        .setModRevision(at)
                        .setLease(at)
                        .build();
                rows.row(Revision.key(at, 0), ByteBuffer.wrap(row.toByteArray()));
            }
        }

        @Override
        public List<String> buckets() {
            return List.of(Tables.KEY.name(), Tables.LEASE.name());
        }

        @Override
        public long sizeBytes() {
            return 0;
        }

        @Override
        public ByteBuffer tail(int bytesMax) {
            return ByteBuffer.allocate(0);
        }

        @Override
        public void close() {}
    }

    private static Map<Long, Long> ttlsAt(long revision) throws Exception {
        InMemoryStorage backend = new InMemoryStorage();
        new BackendRestore(List.of(new Backup(2, 3, 100, 2, 2).part(), new Backup(1, 4, 200, 3, 7).part()), revision)
                .into(backend, _ -> {});
        Map<Long, Long> ttls = new HashMap<>();
        try (ReadView view = backend.openReadView();
                RowCursor rows = view.scan(Tables.LEASE, new byte[0], null)) {
            while (rows.next()) {
                ttls.put(
                        ByteBuffer.wrap(rows.key()).getLong(),
                        Lease.parseFrom(rows.value()).getTTL());
            }
        }
        return ttls;
    }

    @Test
    void insideAFileTheyAreThoseOfBothFilesAndOfLiveKeys() throws Exception {
        assertThat(ttlsAt(5)).isEqualTo(Map.of(1L, 200L, 2L, 100L, 3L, 100L, 4L, 200L, 5L, 5L));
    }

    @Test
    void atTheEndOfAFileTheyAreItsOwn() throws Exception {
        assertThat(ttlsAt(7)).isEqualTo(Map.of(1L, 200L, 2L, 200L, 3L, 200L, 4L, 200L));
    }

    @Test
    void manyLeasesAndTheirKeysAreRestoredInASmallHeap() throws Exception {
        Process restore = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx24m",
                        "-XX:+UseSerialGC",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-cp",
                        System.getProperty("java.class.path"),
                        SmallHeap.class.getName())
                .redirectErrorStream(true)
                .start();

        assertThat(new String(restore.getInputStream().readAllBytes(), UTF_8)).contains("rows=" + (3 * MANY - 2));
        assertThat(restore.waitFor()).isZero();
    }

    /** Restores into a backend that only counts its rows. */
    static final class SmallHeap {
        static void main() throws Exception {
            AtomicLong rows = new AtomicLong();
            var backend = (StateMachineStorage) Proxy.newProxyInstance(
                    SmallHeap.class.getClassLoader(), new Class<?>[] {StateMachineStorage.class}, (_, _, arguments) -> {
                        if (arguments != null && arguments[0] instanceof WriteBatch batch) {
                            rows.addAndGet(batch.size());
                        }
                        return null;
                    });
            Backup full = new Backup(1, MANY, 100, 2, 2);
            Backup changes = new Backup(MANY + 1, 2 * MANY - 1, 100, 3, MANY + 1);
            new BackendRestore(List.of(full.part(), changes.part()), MANY).into(backend, _ -> {});
            System.out.println("rows=" + rows);
        }
    }
}

package io.garboard.core.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.storage.BackendCommitLoop;
import io.garboard.core.storage.BufferLimits;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.ChecksummedStorage;
import io.garboard.core.storage.ClosableStorage;
import io.garboard.core.storage.InMemoryStorage;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.storage.RowReader;
import io.garboard.core.storage.StorageFaultListener.Decision;
import io.garboard.core.storage.Tables;
import io.garboard.core.storage.VerifiedStorage;
import io.garboard.core.task.MemberThreads;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import io.garboard.tck.Seeds;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The figures that limits are decided by follow the rows, through compactions and every kind of restart. */
class UsageTest {

    private static final ByteString PREFIX = ByteString.copyFromUtf8("k1");

    @Test
    void theFiguresFollowTheRows() {
        Seeds.sample(getClass(), 20, random -> {
            InMemoryStorage backend = new InMemoryStorage();
            for (int life = 0; life < 6; life++) {
                BackendCommitLoop commits = new BackendCommitLoop(
                        MemberThreads.system(), System::nanoTime, DurationObserver.NONE, (_, _) -> Decision.STOP);
                BufferedStorage storage = new BufferedStorage(
                        VerifiedStorage.of(new ClosableStorage(backend)), BufferLimits.DEFAULT, commits);
                MvccStore store = new MvccStore(storage, new ModelLeases(Set.of()));
                store.countLiveBytes(List.of(PREFIX));
                check(storage, store);
                for (int i = 0; i < 200; i++) {
                    step(store, random);
                }
                check(storage, store);
                storage.close(random.nextBoolean() ? store::storeIndex : _ -> {});
            }
        });
    }

    private static void step(MvccStore store, SplittableRandom random) throws StorageException {
        ByteString key = ByteString.copyFromUtf8("k" + random.nextInt(30));
        store.beginBatch();
        switch (random.nextInt(20)) {
            case 0 -> store.compact(store.appliedRevision() - random.nextInt(30));
            case 1, 2 ->
                store.deleteRange(
                        DeleteRangeRequest.newBuilder()
                                .setKey(key)
                                .setRangeEnd(key.concat(ByteString.copyFromUtf8("5")))
                                .build(),
                        MvccModel::header,
                        MvccModel.budget());
            default ->
                store.put(
                        PutRequest.newBuilder()
                                .setKey(key)
                                .setValue(ByteString.copyFrom(new byte[random.nextInt(300)]))
                                .build(),
                        MvccModel::header,
                        MvccModel.budget());
        }
        store.endBatch();
        while (store.isCompacting()) {
            store.compactStep(1_000);
        }
        store.checkpointStep(20);
    }

    private static void check(BufferedStorage storage, MvccStore store) throws Exception {
        RangeRequest counted = RangeRequest.newBuilder()
                .setKey(PREFIX)
                .setRangeEnd(ByteString.copyFromUtf8("k2"))
                .build();
        assertThat(store.liveBytes(PREFIX))
                .isEqualTo(
                        store.range(counted, MvccModel::header, null, MvccModel.budget()).value().getKvsList().stream()
                                .mapToLong(ByteString::size)
                                .sum());

        long[] heapBytes = {0};
        store.visitUsage(KeyRange.ALL, 0, usage -> heapBytes[0] += usage.heapBytes());
        assertThat(store.indexHeapBytes()).isEqualTo(heapBytes[0]);

        storage.flush().get();
        long rowBytes = 0;
        try (RowReader reader = storage.read()) {
            for (Table table : List.of(Tables.KEY, Tables.META)) {
                try (RowCursor rows = reader.scan(table, new byte[0], null)) {
                    while (rows.next()) {
                        boolean local = LocalRows.contains(table, rows.key()) || ChecksummedStorage.isMark(rows.key());
                        rowBytes += local ? 0 : 8 + rows.value().length;
                    }
                }
            }
        }
        assertThat(storage.usedBytes()).isEqualTo(rowBytes);
    }
}

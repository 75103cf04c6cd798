package io.garboard.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class UploadsTest {

    private static final int MIB = 1 << 20;

    private final Deque<Runnable> loop = new ArrayDeque<>();
    private final BufferedBytes all = new BufferedBytes(16 * MIB);

    private ClientConnection connection() {
        return new ClientConnection(loop::add, all, 4 * MIB);
    }

    private void runLoop() {
        for (Runnable next = loop.poll(); next != null; next = loop.poll()) {
            next.run();
        }
    }

    private static final class Put implements Uploads.Sender {
        final CallQueue.Slot slot;
        final int sizeBytes;
        final boolean accepted;
        boolean admitted;
        boolean running;

        Put(ClientConnection connection, int sizeBytes) {
            this.slot = connection.newSlot();
            this.sizeBytes = sizeBytes;
            this.accepted = slot.awaitUpload(sizeBytes, this);
        }

        @Override
        public void admitted() {
            admitted = true;
        }

        @Override
        public void evicted() {
            end();
        }

        void fillWindowIn(long millis) {
            slot.uploading(Uploads.WINDOW_BYTES, millis * 1_000_000);
        }

        void arrive() {
            slot.uploaded();
            running = slot.tryAcquire(sizeBytes);
            assertThat(running).as("uploads never fill the call queue").isTrue();
        }

        void end() {
            slot.dequeue();
            slot.release();
        }
    }

    static LongStream seeds() {
        Long seed = Long.getLong("seed");
        return seed == null ? LongStream.rangeClosed(1, 20) : LongStream.of(seed);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void memoryIsBoundedAndSomeRequestCanAlwaysFinish(long seed) {
        String replay = "replay: mvn -pl proxy -am test -Dtest=UploadsTest -Dseed=" + seed;
        SplittableRandom random = new SplittableRandom(seed);
        List<ClientConnection> connections =
                Stream.generate(this::connection).limit(1 + random.nextInt(5)).toList();
        List<Put> open = new ArrayList<>();
        for (int step = 0; step < 3_000 || !open.isEmpty(); step++) {
            if (step < 3_000 && open.size() < 100 && random.nextBoolean()) {
                Put put = new Put(connections.get(random.nextInt(connections.size())), random.nextInt(70_000, 2 * MIB));
                assertThat(put.accepted).as(replay).isTrue();
                put.fillWindowIn(random.nextInt(400));
                open.add(put);
            } else if (!open.isEmpty()) {
                Put put = open.get(random.nextInt(open.size()));
                if (put.admitted && !put.running && random.nextInt(10) > 0) {
                    put.arrive();
                } else if (put.running || random.nextInt(10) == 0) {
                    put.end();
                    open.remove(put);
                }
            }
            runLoop();
            assertThat(open.stream()
                            .filter(put -> put.admitted)
                            .mapToLong(put -> put.sizeBytes)
                            .sum())
                    .as(replay)
                    .isBetween(open.isEmpty() ? 0L : 1L, 12L * MIB);
        }
        assertThat(all.bytes()).as(replay).isZero();
    }

    @Test
    void aBurstOnOneConnectionLetsAnotherTakeItsTurn() {
        List<Put> burst = new ArrayList<>();
        for (ClientConnection busy : List.of(connection(), connection())) {
            for (int i = 0; i < 20; i++) {
                burst.add(new Put(busy, MIB));
            }
        }
        Put other = new Put(connection(), MIB);
        assertThat(other.admitted).isFalse();

        burst.get(0).end();
        runLoop();

        assertThat(other.admitted).isTrue();
    }

    @Test
    void slowSendersDoNotDelayAFastOneHoweverManyTheyAre() {
        List<Put> slow =
                Stream.generate(() -> new Put(connection(), MIB)).limit(50).toList();
        slow.forEach(put -> put.fillWindowIn(650));
        assertThat(slow).filteredOn(put -> put.admitted).hasSize(8);

        ClientConnection fast = connection();
        for (int i = 0; i < 10; i++) {
            Put put = new Put(fast, MIB);
            put.fillWindowIn(2);
            assertThat(put.admitted).isTrue();
            put.arrive();
            put.end();
            runLoop();
        }
        assertThat(new Put(fast, MIB).admitted)
                .as("it shows its speed each time")
                .isFalse();

        Put small = new Put(connection(), 100_000);
        small.slot.uploading(100_000, 5_000_000_000L);
        assertThat(small.admitted)
                .as("one that is whole passes, however long it took")
                .isTrue();

        slow.get(0).end();
        runLoop();
        assertThat(slow.get(8).admitted).as("the slow ones keep their order").isTrue();
    }

    @Test
    void aCancelledRequestGivesUpItsPlaceAmongTheFastOnes() {
        assertThat(new Put(connection(), 8 * MIB).admitted).isTrue();
        Put passing = new Put(connection(), 4 * MIB);
        passing.fillWindowIn(2);
        assertThat(passing.admitted).isTrue();

        ClientConnection slow = connection();
        Put whole = new Put(slow, 100_000);
        whole.slot.uploading(100_000, 5_000_000_000L);
        assertThat(whole.admitted).isFalse();
        assertThat(new Put(slow, MIB).admitted).isFalse();
        whole.end();
        passing.end();
        runLoop();

        Put fast = new Put(connection(), MIB);
        fast.fillWindowIn(2);
        assertThat(fast.admitted).isTrue();
    }

    @Test
    void aSlowClientIsNotBlamedWhileOthersTakeTurns() {
        ClientConnection slow = connection();
        assertThat(new Put(slow, MIB).admitted).isTrue();
        List<Put> burst = new ArrayList<>();
        List<ClientConnection> busy = List.of(connection(), connection());
        for (int i = 0; i < 40; i++) {
            burst.add(new Put(busy.get(i % 2), MIB));
        }

        for (Put put : burst.subList(0, 20)) {
            put.end();
            runLoop();
            assertThat(slow.uploads.keepsOthersWaiting()).isFalse();
        }
        assertThat(slow.uploads.keepsOthersWaiting())
                .as("once nobody gets a turn")
                .isTrue();
    }

    @Test
    void onlyAClientThatOwesBytesKeepsOthersWaiting() {
        ClientConnection slow = connection();
        Put held = new Put(slow, 8 * MIB);
        assertThat(new Put(slow, MIB).admitted).isFalse();
        assertThat(slow.uploads.keepsOthersWaiting()).isFalse();

        assertThat(new Put(connection(), MIB).admitted).isFalse();
        assertThat(slow.uploads.keepsOthersWaiting()).isTrue();

        held.arrive();
        assertThat(slow.uploads.keepsOthersWaiting()).isFalse();
    }
}

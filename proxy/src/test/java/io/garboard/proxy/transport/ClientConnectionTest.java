package io.garboard.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ClientConnectionTest {

    private static final long ONE_BYTES = 1 << 20;
    private static final int MAX_CALLS = 1_000;
    private static final long LITTLE_BYTES = 64 << 10;

    private final Deque<Runnable> loop = new ArrayDeque<>();
    private final BufferedBytes all = new BufferedBytes(4 * ONE_BYTES);
    private final ClientConnection connection = connection();

    private ClientConnection connection() {
        return new ClientConnection(loop::add, all, ONE_BYTES);
    }

    private void runLoop() {
        for (Runnable next = loop.poll(); next != null; next = loop.poll()) {
            next.run();
        }
    }

    /** A call with its state as the exchange knows it. */
    private final class Call {
        final CallQueue.Slot slot = connection.newSlot();
        boolean begun;

        boolean submit(int sizeBytes) {
            begun = slot.tryAcquire(sizeBytes);
            return begun
                    || slot.enqueue(() -> {
                        assertThat(begun).isFalse();
                        begun = true;
                    });
        }
    }

    /** Calls come, are answered and are given up in any order: turns are kept, and in the end nothing is counted. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void everyCallGetsItsTurn(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        List<Call> open = new ArrayList<>();
        for (int step = 0; step < 20_000; step++) {
            if (random.nextInt(100) < 52) {
                Call call = new Call();
                if (call.submit(random.nextInt(2_000))) {
                    open.add(call);
                }
            } else if (!open.isEmpty()) {
                end(open.remove(random.nextInt(open.size())));
            }
            long underWay = open.stream().filter(call -> call.begun).count();
            assertThat(underWay).as("seed " + seed).isEqualTo(Math.min(open.size(), MAX_CALLS));
            assertThat(open.stream().limit(underWay).allMatch(call -> call.begun))
                    .as("in their order, seed " + seed)
                    .isTrue();
        }
        open.forEach(this::end);
        runLoop();
        assertThat(connection.heldBytes()).isZero();
        assertThat(all.bytes()).isZero();
    }

    private void end(Call call) {
        if (call.begun) {
            call.slot.release();
        } else {
            call.slot.dequeue();
        }
    }

    @Test
    void queuedRequestBytesAreBounded() {
        for (int i = 0; i < MAX_CALLS; i++) {
            assertThat(new Call().submit(0)).isTrue();
        }
        assertThat(new Call().submit(600_000)).isTrue();
        assertThat(new Call().submit(600_000)).isFalse();
    }

    @Test
    void unreadResponsesBlockReadsUntilConsumed() {
        List<String> reads = new ArrayList<>();
        answer(ONE_BYTES / 2);
        answer(ONE_BYTES / 2);
        assertThat(connection.isFree(true, () -> reads.add("long"))).isFalse();
        runLoop();
        assertThat(reads).isEmpty();
        connection.unsent(-1);
        runLoop();
        assertThat(reads).containsExactly("long");
        connection.unsent(1 - ONE_BYTES);
        assertThat(all.bytes()).isZero();
    }

    @Test
    void unreadRequestsNoLongerCountOnceTheConnectionIsClosed() {
        connection.unread(ONE_BYTES);
        assertThat(all.bytes()).isEqualTo(ONE_BYTES);
        connection.closed();
        assertThat(all.bytes()).isZero();
    }

    /** While the buffers stay full, each client that times out and reconnects would leave one behind. */
    @Test
    void aClosedConnectionNoLongerWaitsForBuffers() {
        all.countResponses(4 * ONE_BYTES);
        assertThat(connection.isFree(true, () -> {})).isFalse();
        runLoop();
        connection.closed();
        runLoop();

        all.countResponses(-4 * ONE_BYTES);
        assertThat(loop).as("wakeups").isEmpty();
    }

    /** Looking for room again and again would keep the event loop from the end that it waits for. */
    @Test
    void waitingReadsOfClosingConnectionResumeOnlyOnceItIsClosed() {
        List<String> reads = new ArrayList<>();
        connection.closing();
        assertThat(connection.isFree(false, () -> reads.add("one"))).isFalse();
        loop.remove().run();
        assertThat(loop).isEmpty();
        connection.closed();
        runLoop();
        assertThat(reads).containsExactly("one");
    }

    /** One long answer on a slow line holds up no other call; many do. */
    @Test
    void smallReadsProceedBesideTheLargestResponse() {
        answer(3 * ONE_BYTES);
        assertThat(connection.isFree(false, () -> {})).isTrue();
        answer(ONE_BYTES);
        assertThat(connection.isFree(false, () -> {})).isFalse();
    }

    private void answer(long sizeBytes) {
        connection.responseCreated(sizeBytes);
        connection.unsent(sizeBytes);
        connection.responseDequeued(sizeBytes);
    }

    /** Who has next to nothing waiting is served all the same, but for what may be long. */
    @Test
    void largeReadsWaitWhileTheSharedBufferLimitIsExceeded() {
        List<ClientConnection> greedy = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            greedy.add(connection());
            greedy.get(i).unsent(ONE_BYTES);
        }
        List<String> reads = new ArrayList<>();
        assertThat(connection.isFree(false, () -> reads.add("short"))).isTrue();
        assertThat(connection.isFree(true, () -> reads.add("long"))).isFalse();
        assertThat(connection.hold(LITTLE_BYTES)).isTrue();
        runLoop();
        assertThat(reads).isEmpty();
        connection.release(LITTLE_BYTES);
        greedy.get(0).unsent(-ONE_BYTES);
        runLoop();
        assertThat(reads).containsExactly("long");
    }

    /** Slow clients can keep the shared limit exceeded for ever, and a long read of the same client waits meanwhile. */
    @Test
    void aDroppedGetIsRepeatedAsSoonAsItsResponseWouldBeKept() {
        ClientConnection slow = connection();
        slow.unsent(8 * ONE_BYTES);
        List<String> reads = new ArrayList<>();
        assertThat(connection.isFree(true, () -> reads.add("long"))).isFalse();
        runLoop();
        connection.awaitRoomToKeep(() -> reads.add("dropped"));
        runLoop();
        assertThat(reads).isEmpty();

        slow.unsent(-ONE_BYTES);
        runLoop();
        assertThat(reads).containsExactly("dropped");

        slow.unsent(-4 * ONE_BYTES);
        runLoop();
        assertThat(reads).containsExactly("dropped", "long");
    }

    /**
     * Clients that all read more than there is room for, on threads that free it while others take it: each is served in
     * the end. Who woke up to find the room taken again was once forgotten.
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void readsWaitingForSharedBuffersAreEventuallyServed(int threads) throws Exception {
        int clients = 16;
        int reads = 1_000;
        CountDownLatch served = new CountDownLatch(clients * reads);
        List<ExecutorService> loops = new ArrayList<>();
        try {
            for (int i = 0; i < threads; i++) {
                loops.add(Executors.newSingleThreadExecutor());
            }
            for (int i = 0; i < clients; i++) {
                ExecutorService ownLoop = loops.get(i % threads);
                ClientConnection client = new ClientConnection(ownLoop, all, ONE_BYTES);
                ownLoop.execute(() -> read(client, ownLoop, reads, served));
            }
            assertThat(served.await(1, TimeUnit.MINUTES))
                    .as("%s reads wait for ever", served.getCount())
                    .isTrue();
        } finally {
            loops.forEach(ExecutorService::shutdownNow);
        }
    }

    /** One read after the other, each with an answer that takes a turn of the loop to leave. */
    private static void read(ClientConnection client, Executor ownLoop, int reads, CountDownLatch served) {
        if (reads > 0 && client.isFree(true, () -> read(client, ownLoop, reads, served))) {
            client.unsent(ONE_BYTES);
            ownLoop.execute(() -> {
                client.unsent(-ONE_BYTES);
                served.countDown();
                read(client, ownLoop, reads - 1, served);
            });
        }
    }

    @Test
    void unsentListsDoNotGetAnothersLargePutRefused() {
        connection().unsent(5 * ONE_BYTES);
        assertThat(connection.hold(ONE_BYTES)).isTrue();

        for (int i = 0; i < 3; i++) {
            assertThat(connection().hold(ONE_BYTES)).isTrue();
        }
        ClientConnection small = connection();
        assertThat(small.hold(LITTLE_BYTES)).isTrue();
        assertThat(small.hold(1)).isFalse();
        connection.release(ONE_BYTES);
        assertThat(connection().hold(ONE_BYTES)).isTrue();
    }
}

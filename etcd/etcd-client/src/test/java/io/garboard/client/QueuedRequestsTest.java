package io.garboard.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import com.google.protobuf.MessageLite;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QueuedRequestsTest {

    private static final int[] SIZES_MAX = {1, 50, 50, 3_000, 3_000, 600_000};

    private final QueuedRequests queue = new QueuedRequests(BytesValue.parser());

    @AfterEach
    void clear() {
        queue.clear();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void requestsKeepTheirOrderAcrossTheHeapAndDirectMemory(int seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Queue<MessageLite> model = new ArrayDeque<>();
        for (int round = 0; round < 100; round++) {
            for (int i = random.nextInt(20); i > 0; i--) {
                byte[] bytes = new byte[random.nextInt(SIZES_MAX[random.nextInt(SIZES_MAX.length)])];
                random.nextBytes(bytes);
                BytesValue request = BytesValue.of(ByteString.copyFrom(bytes));
                queue.add(request, random.nextInt(10) == 0);
                model.add(request);
            }
            for (int i = random.nextInt(15); i > 0 && !model.isEmpty(); i--) {
                assertThat(queue.removeSome()).isNotEmpty().allMatch(request -> request.equals(model.remove()));
            }
            assertThat(queue.isEmpty()).isEqualTo(model.isEmpty());
            assertThat(queue.overflowBytes())
                    .isBetween(
                            0L,
                            model.stream().mapToLong(QueuedRequests::sizeBytes).sum());
        }
    }

    @Test
    void directMemoryIsMeasuredAndIsFreedWhenRequestsAreRemovedOrCleared() {
        BytesValue request = BytesValue.of(ByteString.copyFrom(new byte[1_000_000]));
        for (int i = 0; i < 40; i++) {
            queue.add(request, true);
        }
        long freeWhenFull = DirectMemory.freeBytes();

        for (int i = 0; i < 20; i++) {
            assertThat(queue.removeSome()).containsExactly(request);
        }
        long freeWhenHalfFull = DirectMemory.freeBytes();
        queue.clear();

        // The margin allows for buffers that other threads allocate meanwhile.
        assertThat(freeWhenHalfFull - freeWhenFull).isGreaterThan(10_000_000);
        assertThat(DirectMemory.freeBytes() - freeWhenHalfFull).isGreaterThan(10_000_000);
    }
}

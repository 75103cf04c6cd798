package io.garboard.core.task;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FairQueueTest {

    @Test
    void ownersTakeTurnsAndEachHasItsOrder() {
        FairQueue<String, String> queue = new FairQueue<>(3, 10);
        for (int i = 0; i < 3; i++) {
            assertThat(queue.add("a", "a" + i)).isTrue();
        }
        assertThat(queue.add("a", "one too many")).isFalse();
        assertThat(queue.add("b", "b0")).isTrue();
        assertThat(queue.poll()).isEqualTo("a0");
        assertThat(queue.add("c", "c0")).isTrue();
        assertThat(all(queue)).containsExactly("b0", "a1", "c0", "a2");
        assertThat(queue.poll()).isNull();
    }

    @Test
    void totalSizeIsBoundedAcrossOwners() {
        FairQueue<Integer, Integer> queue = new FairQueue<>(3, 10);
        for (int i = 0; i < 10; i++) {
            assertThat(queue.add(i, i)).isTrue();
        }
        assertThat(queue.add(10, 10)).isFalse();
        assertThat(queue.poll()).isZero();
        assertThat(queue.add(10, 10)).isTrue();
        assertThat(all(queue)).hasSize(10);
    }

    private static <T> List<T> all(FairQueue<?, T> queue) {
        List<T> polled = new ArrayList<>();
        for (T next = queue.poll(); next != null; next = queue.poll()) {
            polled.add(next);
        }
        return polled;
    }
}

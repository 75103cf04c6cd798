package io.garboard.lifecycle.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.peer.wire.StoredBackups;
import io.garboard.lifecycle.startup.StartEnvironment;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The store responds only when the test runs its request. */
class LaterBackupsTest {

    private final ArrayDeque<Runnable> requests = new ArrayDeque<>();
    private long seconds;
    private final LaterBackups backups = new LaterBackups(
            Optional::empty,
            new StartEnvironment(
                    () -> TimeUnit.SECONDS.toNanos(seconds), () -> Instant.EPOCH, new Random(1), requests::add),
            0);

    private StoredBackups after(long passed) {
        seconds += passed;
        return backups.get(7);
    }

    @Test
    void aSlowStoreDelaysTheAdviceForAWhileAndThenDoesNotChangeIt() {
        assertThat(after(0)).isEqualTo(StoredBackups.getDefaultInstance());
        assertThat(after(30).getError()).contains("has not responded");
        requests.remove().run();
        for (int i = 0; i < 20; i++) {
            assertThat(after(10).getListed()).isTrue();
        }
        assertThat(requests).hasSize(1);
    }

    @Test
    void theResponseToAnEarlierOutageIsNotUsed() {
        assertThat(after(0).getListed()).isFalse();
        requests.remove().run();
        assertThat(after(3_600).getListed()).isFalse();
    }
}

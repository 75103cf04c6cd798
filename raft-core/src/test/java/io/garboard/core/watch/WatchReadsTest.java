package io.garboard.core.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.task.SteppedThreads;
import io.garboard.spi.storage.StorageException;
import org.junit.jupiter.api.Test;

final class WatchReadsTest {

    private final SteppedThreads threads = new SteppedThreads();
    private long nowNanos;
    private final WatchReads reads = new WatchReads(
            (reason, cause) -> {
                throw new AssertionError(reason, cause);
            },
            () -> nowNanos);

    private boolean readsInline(long nanos) throws StorageException {
        long beforeNanos = nowNanos;
        reads.new Lane().submitRow(() -> nowNanos += nanos, () -> {});
        boolean inline = nowNanos != beforeNanos;
        threads.runAll();
        assertThat(nowNanos).isEqualTo(beforeNanos + nanos);
        return inline;
    }

    @Test
    void rowsAreReadInlineUntilOneWaitsForTheDisk() throws StorageException {
        reads.start(threads);
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i < 256; i++) {
                assertThat(readsInline(10_000)).isFalse();
            }
            assertThat(readsInline(10_000)).isTrue();
            assertThat(readsInline(5_000_000)).isTrue();
        }
    }
}

package io.garboard.backend.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class DiskTurnsTest {

    private static final long MILLI = 1_000_000;

    private long nowNanos;
    private long pausedNanos;
    private final DiskTurns turns = new DiskTurns(() -> nowNanos, nanos -> pausedNanos += nanos);

    private void list(int rows, long requestNanos) {
        for (int read = 0; read < rows; ) {
            int requests = turns.listRequests();
            turns.readForList(requests, () -> nowNanos += requests * requestNanos);
            read += requests;
        }
    }

    @Test
    void aFastDiskGetsMoreRequestsAtOnce() {
        list(10_000, 20_000);
        assertThat(turns.listRequests()).isEqualTo(DiskTurns.REQUESTS_MAX);

        list(10_000, MILLI / 3);
        assertThat(turns.listRequests()).isBetween(8, 9);
    }

    @Test
    void aScanPausesOnlyWhileAListReads() {
        turns.readForScan(() -> nowNanos += 5 * MILLI);
        assertThat(pausedNanos).isZero();

        list(8, MILLI);
        turns.readForScan(() -> nowNanos += 5 * MILLI);
        assertThat(pausedNanos).isEqualTo(15 * MILLI);

        nowNanos += 1_000 * MILLI;
        turns.readForScan(() -> nowNanos += 5 * MILLI);
        assertThat(pausedNanos).isEqualTo(15 * MILLI);
    }
}

package io.garboard.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The times, on a virtual clock. {@code StalledClientTest} shows the effects on real sockets. */
final class StallMonitorTest {

    private static final int MIB = 1 << 20;

    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final BufferedBytes all = new BufferedBytes(2 * MIB);
    private final ClientConnection client = new ClientConnection(Runnable::run, all, 2 * MIB);
    private boolean closed;
    private boolean stopping;
    private final StallMonitor monitor = new StallMonitor(
            channel,
            client,
            all,
            new PacedReader(channel, client, TimeSliceScheduler.of(channel.eventLoop())),
            () -> closed = true);
    private long nowNanos = System.nanoTime();

    private void pass(int seconds, int bytesPerSecond) {
        for (int i = 0; i < seconds; i++) {
            monitor.sent(bytesPerSecond);
            nowNanos += TimeUnit.SECONDS.toNanos(1);
            monitor.check(nowNanos, stopping);
        }
    }

    @Test
    void pausesOfFiveSecondsKeepTheConnection() {
        client.unsent(3 * MIB);
        for (int pause = 0; pause < 10; pause++) {
            // Five seconds touch six checks.
            pass(6, 0);
            pass(1, MIB);
        }
        assertThat(closed).isFalse();
        pass(8, 0);
        assertThat(closed).isTrue();
    }

    @Test
    void aSlowReaderKeepsTheConnection() {
        client.unsent(3 * MIB);
        pass(600, 70_000);
        assertThat(closed).isFalse();
    }

    @Test
    void aFrozenClientIsLeftAloneUntilMemoryIsShort() {
        client.unsent(MIB);
        pass(600, 0);
        assertThat(closed).isFalse();
        all.countResponses(MIB);
        pass(1, 0);
        assertThat(closed).isTrue();
    }

    @Test
    void aStopDoesNotWaitForAClientThatHasLongBeenFrozen() {
        client.unsent(MIB);
        pass(8, 0);
        stopping = true;
        pass(1, 0);
        assertThat(closed).isTrue();
    }

    @Test
    void requestsWaitingForLocksDoNotCountAsStalled() {
        assertThat(client.retain(MIB)).isTrue();
        all.countRequests(2 * MIB);
        pass(600, 0);
        assertThat(closed).isFalse();
    }

    @Test
    void checksThatPiledUpBehindABlockedEventLoopCountAsOne() {
        client.unsent(3 * MIB);
        nowNanos += TimeUnit.SECONDS.toNanos(60);
        for (int i = 0; i < 60; i++) {
            monitor.check(nowNanos++, false);
        }
        assertThat(closed).isFalse();
    }

    @Test
    void uploadWaitingForMemoryDoesNotCountAsStalled() {
        assertThat(all.uploads.tryTake(new ClientConnection(Runnable::run, all, MIB), MIB))
                .isTrue();
        all.countRequests(2 * MIB);
        all.countResponses(2 * MIB);
        Uploads.Sender sender = new Uploads.Sender() {
            @Override
            public void admitted() {
                throw new AssertionError("admitted");
            }

            @Override
            public void evicted() {
                throw new AssertionError("evicted");
            }
        };
        assertThat(client.newSlot().awaitUpload(MIB, sender)).isTrue();
        pass(600, 0);
        assertThat(closed).isFalse();
    }
}

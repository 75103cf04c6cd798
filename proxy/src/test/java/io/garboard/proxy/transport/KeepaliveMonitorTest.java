package io.garboard.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.proxy.Keepalive;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

final class KeepaliveMonitorTest {

    @Test
    void aSilentClientIsClosedAfterTheTimeout() {
        assertThat(closesSilentClient(new Keepalive(0, 1_000, 2_000))).isTrue();
    }

    @Test
    void aTimeoutOfZeroClosesNoConnection() {
        assertThat(closesSilentClient(new Keepalive(0, 1_000, 0))).isFalse();
    }

    private static boolean closesSilentClient(Keepalive keepalive) {
        SequentialChannel channel = new SequentialChannel(UnpooledByteBufAllocator.DEFAULT);
        Http2ConnectionHandler http2 = new Http2ConnectionHandlerBuilder()
                .server(true)
                .frameListener(new Http2FrameAdapter())
                .build();
        channel.pipeline().addLast(http2);
        long lastReadNanos = System.nanoTime() - TimeUnit.HOURS.toNanos(1);
        AtomicBoolean closed = new AtomicBoolean();
        new KeepaliveMonitor(
                        channel.pipeline().context(http2),
                        http2,
                        keepalive,
                        () -> lastReadNanos,
                        () -> closed.set(true))
                .start();
        for (int second = 0; second < 10; second++) {
            channel.advanceTimeBy(1, TimeUnit.SECONDS);
            channel.runPendingTasks();
        }
        channel.finishAndReleaseAll();
        return closed.get();
    }
}

package io.garboard.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class BandwidthPingsTest {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final BandwidthPings pings = new BandwidthPings(channel.eventLoop(), this::acknowledge);
    private int acknowledged;

    BandwidthPingsTest() {
        channel.freezeTime();
        for (int i = 0; i < BandwidthPings.PROMPT_ACKS; i++) {
            assertThat(pings.withholds(ack(BandwidthPings.PAYLOAD))).isFalse();
        }
    }

    private static ByteBuf header(int length, int type, int flags, int stream) {
        return Unpooled.buffer()
                .writeMedium(length)
                .writeByte(type)
                .writeByte(flags)
                .writeInt(stream);
    }

    private static ByteBuf ack(long payload) {
        return header(8, 6, 1, 0).writeLong(payload);
    }

    private void acknowledge() {
        acknowledged += pings.withholds(ack(BandwidthPings.PAYLOAD)) ? 0 : 1;
    }

    private void data(ByteBuf payload) {
        assertThat(pings.withholds(header(payload.readableBytes(), 0, 0, 1))).isFalse();
        assertThat(pings.withholds(payload)).isFalse();
    }

    private void pass(long millis) {
        channel.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
    }

    @Test
    void a_quiet_connection_is_acknowledged_late() {
        acknowledge();
        pass(BandwidthPings.DELAY_MILLIS - 1);
        assertThat(acknowledged).isZero();
        pass(1);
        assertThat(acknowledged).isOne();
    }

    @Test
    void a_large_response_ends_the_delay() {
        acknowledge();
        data(Unpooled.wrappedBuffer(new byte[BandwidthPings.BUSY_BYTES]));
        pass(0);
        assertThat(acknowledged).isOne();
        pass(BandwidthPings.DELAY_MILLIS);
        assertThat(acknowledged).isOne();
    }

    @Test
    void keepalives_and_data_that_looks_like_an_acknowledgement_pass() {
        assertThat(pings.withholds(ack(0))).isFalse();
        data(ack(BandwidthPings.PAYLOAD));
        assertThat(pings.withholds(ack(BandwidthPings.PAYLOAD))).isTrue();
    }
}

package io.garboard.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StreamPaceTest {

    private static final byte[] PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
    private static final int HEADERS = 1;

    /** Frames of all types and sizes, cut wherever the network cuts them: each turn ends with a frame, at the right one. */
    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void requestsPerEventLoopTurnAreBounded(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        ByteBuf sent = Unpooled.buffer().writeBytes(PREFACE);
        int requests = 0;
        for (int i = 0; i < 3_000; i++) {
            int type = random.nextInt(3) == 0 ? random.nextInt(10) : HEADERS;
            int length = random.nextInt(20) == 0 ? random.nextInt(100_000) : random.nextInt(12);
            sent.writeMedium(length).writeByte(type).writeInt(HEADERS).writeByte(HEADERS);
            sent.writeBytes(new byte[length]);
            requests += type == HEADERS ? 1 : 0;
        }
        StreamPace pace = new StreamPace();
        int turns = 1;
        while (sent.isReadable()) {
            ByteBuf read = sent.readSlice(Math.min(sent.readableBytes(), 1 + random.nextInt(5_000)));
            while (read.isReadable()) {
                int allowed = pace.allowed(read);
                read.skipBytes(allowed);
                if (read.isReadable()) {
                    pace.nextTurn(StreamPace.REQUESTS_PER_TURN);
                    turns++;
                }
            }
        }
        assertThat(turns).as("seed " + seed).isEqualTo((requests - 1) / StreamPace.REQUESTS_PER_TURN + 1);
    }

    @Test
    void otherProtocolsAreReadAsTheyCome() {
        byte[] request = "PUT / HTTP/1.1\r\nHost: a\r\n\r\n".repeat(1_000).getBytes(StandardCharsets.US_ASCII);
        assertThat(new StreamPace().allowed(Unpooled.wrappedBuffer(request))).isEqualTo(request.length);
    }
}

package io.garboard.proxy.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.wire.RangeResponse;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Long answers out of memory that is used again and again. */
final class DirectRowBufferTest {

    private static final int ROUNDS = 60;

    private final ByteBufAllocator allocator = UnpooledByteBufAllocator.DEFAULT;
    private final DirectBufferPool pool = new DirectBufferPool(48 << 20);

    /** Answers of all sizes, several held at a time, each equal to what was put in when its turn to be sent comes. */
    @Test
    void responseIsIntactWhenItsMemoryIsReused() {
        SplittableRandom random = new SplittableRandom(7);
        List<ByteBuf> waiting = new ArrayList<>();
        List<byte[]> expected = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            ByteArrayOutputStream message = new ByteArrayOutputStream();
            DirectRowBuffer pieces = new DirectRowBuffer(allocator, pool);
            for (int i = random.nextInt(200); i >= 0; i--) {
                byte[] row = new byte[random.nextInt(10) == 0 ? random.nextInt(500_000) : random.nextInt(3_000)];
                random.nextBytes(row);
                pieces.room(row.length).put(row);
                message.writeBytes(field(row));
            }
            if (round % 5 == 4) {
                pieces.clear();
                continue;
            }
            RangeResponse rest = RangeResponse.newBuilder().setCount(round).build();
            message.writeBytes(rest.toByteArray());
            waiting.add(pieces.finish(rest));
            expected.add(framed(message.toByteArray()));
            if (waiting.size() > 3) {
                assertSent(waiting.remove(0), expected.remove(0));
            }
        }
        for (int i = 0; i < waiting.size(); i++) {
            assertSent(waiting.get(i), expected.get(i));
        }
    }

    private static byte[] field(byte[] row) {
        return RangeResponse.newBuilder()
                .addKvs(ByteString.copyFrom(row))
                .build()
                .toByteArray();
    }

    private static byte[] framed(byte[] message) {
        return ByteBuffer.allocate(MessageReader.HEADER_BYTES + message.length)
                .put((byte) 0)
                .putInt(message.length)
                .put(message)
                .array();
    }

    private static void assertSent(ByteBuf sent, byte[] expected) {
        assertThat(ByteBufUtil.getBytes(sent)).isEqualTo(expected);
        assertThat(sent.release()).isTrue();
    }

    @Test
    void memory_comes_back_when_it_is_released_and_not_before() {
        ByteBuf first = pool.take(allocator);
        ByteBuf second = pool.take(allocator);
        first.writeByte(1);
        second.writeByte(2);
        assertThat(first.getByte(0)).isEqualTo((byte) 1);
        ByteBuf part = first.retainedSlice(0, 1);
        assertThat(first.release()).isFalse();
        ByteBuf third = pool.take(allocator);
        third.writeByte(3);
        assertThat(part.getByte(0)).isEqualTo((byte) 1);
        assertThat(part.release()).isTrue();
        ByteBuf again = pool.take(allocator);
        assertThat(again.readableBytes()).isZero();
        assertThat(again.writableBytes()).isEqualTo(DirectBufferPool.BUFFER_BYTES);
        assertThat(again.getByte(0)).as("the memory that came back").isEqualTo((byte) 1);
        // Using it here also keeps its idle memory from being collected.
        assertThat(first.refCnt()).isZero();
        List.of(second, third, again).forEach(ByteBuf::release);
    }

    @Test
    void idleMemoryIsFreedAndThePoolKeepsItsSize() {
        DirectBufferPool single = new DirectBufferPool(DirectBufferPool.BUFFER_BYTES);
        single.take(allocator).writeByte(1).release();
        System.gc();
        ByteBuf fresh = single.take(allocator);
        assertThat(fresh.getByte(0)).isZero();
        assertThat(single.take(allocator)).isNull();
        fresh.release();
    }

    @Test
    void rowsBeyondThePoolAreCountedAndTheFirstMegabyteIsAlwaysKept() {
        DirectBufferPool small = new DirectBufferPool(8L * DirectBufferPool.BUFFER_BYTES);
        byte[] row = KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8("key"))
                .setValue(ByteString.copyFrom(new byte[100_000]))
                .build()
                .toByteArray();
        for (int round = 0; round < 2; round++) {
            DirectRowBuffer first = new DirectRowBuffer(allocator, small);
            DirectRowBuffer second = new DirectRowBuffer(allocator, small);
            for (DirectRowBuffer pieces : List.of(first, second)) {
                for (int i = 0; i < 100; i++) {
                    pieces.room(row.length).put(row);
                }
                assertThat(pieces.keptRows() + pieces.droppedRows()).isEqualTo(100);
                assertThat(pieces.keptBytes() + pieces.droppedBytes()).isEqualTo(100L * field(row).length);
                assertThat(pieces.lastKeptKey().toStringUtf8()).isEqualTo("key");
            }
            assertThat(first.keptRows()).isEqualTo(41);
            assertThat(second.keptRows()).isEqualTo(11);
            first.part(0, null).release();
            second.clear();
        }
    }

    @Test
    void singleChunkResponseIsOneBuffer() {
        DirectRowBuffer pieces = new DirectRowBuffer(allocator, pool);
        byte[] row = {1, 2, 3};
        pieces.room(row.length).put(row);
        ByteBuf sent = pieces.finish(RangeResponse.getDefaultInstance());
        assertThat(sent.nioBufferCount()).isEqualTo(1);
        assertSent(sent, framed(field(row)));
    }
}

package io.garboard.proxy.peer;

import io.garboard.core.peer.MalformedMessageException;
import io.garboard.core.peer.MessageReader;
import io.garboard.core.raft.Message;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Splits the bytes of a peer stream into frames. An incomplete frame stays in the buffers in which it arrived, so its
 * bytes are copied only once, into the Raft entries. Confined to an event loop.
 */
final class FrameReader {

    interface Sink {
        void message(Message message);

        void probe(long nonce);
    }

    private final MessageReader messages;
    private final ByteBufAllocator alloc;
    private final int maxFrameBytes;
    private final Sink sink;
    private final ByteBufSource source = new ByteBufSource(Unpooled.EMPTY_BUFFER);
    private @Nullable CompositeByteBuf cumulation;

    FrameReader(MessageReader messages, ByteBufAllocator alloc, int maxFrameBytes, Sink sink) {
        this.messages = messages;
        this.alloc = alloc;
        this.maxFrameBytes = maxFrameBytes;
        this.sink = sink;
    }

    /**
     * Takes ownership of {@code data}, and passes every complete frame to the sink.
     *
     * @throws MalformedMessageException if a frame is malformed; no more data may be added afterwards
     */
    void add(ByteBuf data) throws MalformedMessageException {
        CompositeByteBuf waiting = cumulation;
        if (waiting != null) {
            waiting.addComponent(true, data);
            readFrames(waiting);
            if (waiting.isReadable()) {
                waiting.discardReadComponents();
            } else {
                close();
            }
            return;
        }
        try {
            readFrames(data);
            if (data.isReadable()) {
                cumulation = alloc.compositeBuffer(Integer.MAX_VALUE).addComponent(true, data.retain());
            }
        } finally {
            data.release();
        }
    }

    private void readFrames(ByteBuf buffer) throws MalformedMessageException {
        while (buffer.readableBytes() >= PeerProtocol.LENGTH_BYTES) {
            int length = buffer.getInt(buffer.readerIndex());
            if (length < 1 || length > maxFrameBytes) {
                throw new MalformedMessageException(
                        "frame length: " + length + " (expected: 1 to " + maxFrameBytes + ")");
            }
            if (buffer.readableBytes() < PeerProtocol.LENGTH_BYTES + length) {
                return;
            }
            buffer.skipBytes(PeerProtocol.LENGTH_BYTES);
            readFrame(buffer, length);
        }
    }

    private void readFrame(ByteBuf buffer, int length) throws MalformedMessageException {
        if (buffer.getByte(buffer.readerIndex()) != PeerProtocol.PROBE) {
            source.frame(buffer, length);
            sink.message(messages.read(source));
            return;
        }
        if (length != PeerProtocol.PROBE_BYTES) {
            throw new MalformedMessageException("probe length: " + length);
        }
        buffer.skipBytes(1);
        sink.probe(buffer.readLong());
    }

    /** Releases the buffers of an incomplete frame. Idempotent. */
    void close() {
        if (cumulation != null) {
            cumulation.release();
            cumulation = null;
        }
    }

    /** A view of one frame in a buffer that may hold several. */
    private static final class ByteBufSource implements MessageReader.Source {

        private ByteBuf buffer;
        private int end;

        ByteBufSource(ByteBuf empty) {
            this.buffer = empty;
        }

        /** Selects the next {@code length} bytes of {@code source}. Reads advance its reader index. */
        void frame(ByteBuf source, int length) {
            buffer = source;
            end = source.readerIndex() + length;
        }

        @Override
        public int remaining() {
            return end - buffer.readerIndex();
        }

        @Override
        public byte readByte() {
            return buffer.readByte();
        }

        @Override
        public int readInt() {
            return buffer.readInt();
        }

        @Override
        public long readLong() {
            return buffer.readLong();
        }

        @Override
        public void readBytes(byte[] target) {
            buffer.readBytes(target);
        }
    }
}

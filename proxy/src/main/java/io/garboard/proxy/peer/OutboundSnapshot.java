package io.garboard.proxy.peer;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.stream.AbortedStreamException;
import io.garboard.core.peer.SnapshotCallback;
import io.garboard.core.peer.SnapshotFile;
import io.garboard.core.peer.SnapshotHeader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * Sends one snapshot to one member. The next chunk is read once the previous one has been written to the socket.
 * Confined to the snapshot event loop, except that chunks are read on the blocking executor.
 */
final class OutboundSnapshot implements Publisher<HttpObject>, Subscription, Subscriber<HttpObject> {

    static final int CHUNK_BYTES = 256 << 10;
    private static final int MAX_REASON_BYTES = 4096;

    private final SnapshotFile file;
    private final long sizeBytes;
    private final SnapshotCallback callback;
    private final EventLoop loop;
    private final Executor blocking;
    private final PeerMetrics.ForMember metrics;
    private final PeerMetrics.SnapshotMetrics.Transfer timer;
    private final StringBuilder responseText = new StringBuilder();
    private @Nullable Subscriber<? super HttpObject> body;
    private @Nullable HttpStatus status;
    private long demand;
    private long position = -1;
    private boolean reading;
    private boolean ended;
    private boolean progress;

    OutboundSnapshot(SnapshotFile file, SnapshotCallback callback, PeerContext context, PeerMetrics.ForMember metrics) {
        this.file = file;
        this.sizeBytes = file.header().sizeBytes();
        this.callback = callback;
        this.loop = context.clients().snapshotLoop();
        this.blocking = context.blocking();
        this.metrics = metrics;
        this.timer = metrics.sendingSnapshot();
    }

    /** Returns the request headers, which describe the snapshot to the receiver. */
    static RequestHeaders headers(PeerConfig config, long to, SnapshotHeader header) {
        return PeerProtocol.request(config.clusterId(), config.memberId(), to, PeerProtocol.SNAPSHOT)
                .add(PeerProtocol.SNAPSHOT_LEADER_TERM, Long.toString(header.leaderTerm()))
                .add(PeerProtocol.SNAPSHOT_INDEX, Long.toString(header.index()))
                .add(PeerProtocol.SNAPSHOT_TERM, Long.toString(header.term()))
                .add(PeerProtocol.SNAPSHOT_FILE, Long.toHexString(header.fileId()))
                .add(PeerProtocol.SNAPSHOT_SIZE, Long.toString(header.sizeBytes()))
                .build();
    }

    /** Returns whether the transfer has made progress since the previous call. */
    boolean takeProgress() {
        boolean progressed = progress;
        progress = false;
        return progressed;
    }

    void fail(String reason) {
        if (ended) {
            return;
        }
        ended = true;
        timer.ended(false);
        Subscriber<? super HttpObject> subscriber = body;
        body = null;
        if (subscriber != null) {
            subscriber.onError(AbortedStreamException.get());
        }
        callback.failed(reason);
    }

    // ---- the request's body ----

    @Override
    public void subscribe(Subscriber<? super HttpObject> subscriber) {
        subscriber.onSubscribe(this);
        if (ended) {
            subscriber.onError(AbortedStreamException.get());
        } else {
            body = subscriber;
        }
    }

    @Override
    public void request(long n) {
        demand += n;
        progress = true;
        readNext();
    }

    @Override
    public void cancel() {
        body = null;
    }

    private void readNext() {
        if (ended || reading || demand == 0 || position < 0 || body == null) {
            return;
        }
        if (position == sizeBytes) {
            Subscriber<? super HttpObject> subscriber = body;
            body = null;
            subscriber.onComplete();
            return;
        }
        reading = true;
        long from = position;
        blocking.execute(() -> read(from));
    }

    /** Reads the next chunk from the file, and passes it to the event loop. Runs on the blocking executor. */
    private void read(long from) {
        int length = (int) Math.min(CHUNK_BYTES, sizeBytes - from);
        ByteBuf chunk;
        try {
            chunk = PooledByteBufAllocator.DEFAULT.directBuffer(length, length);
        } catch (OutOfMemoryError e) {
            // Clients can exhaust direct memory temporarily, so only this transfer fails.
            loop.execute(() -> fail("cannot read the snapshot: " + e.getMessage()));
            return;
        }
        try {
            ByteBuffer target = chunk.nioBuffer(0, length);
            while (target.hasRemaining()) {
                if (file.read(from + target.position(), target) <= 0) {
                    throw new IOException("the snapshot file is truncated");
                }
            }
            chunk.writerIndex(length);
            loop.execute(() -> sendChunk(chunk));
        } catch (IOException | RuntimeException e) {
            chunk.release();
            loop.execute(() -> fail("cannot read the snapshot: " + e.getMessage()));
        }
    }

    private void sendChunk(ByteBuf chunk) {
        reading = false;
        Subscriber<? super HttpObject> subscriber = body;
        if (ended || subscriber == null) {
            chunk.release();
            return;
        }
        demand--;
        position += chunk.readableBytes();
        metrics.sentBytes.add(chunk.readableBytes());
        subscriber.onNext(HttpData.wrap(chunk));
    }

    // ---- the response ----

    @Override
    public void onSubscribe(Subscription subscription) {
        subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(HttpObject object) {
        progress = true;
        if (object instanceof ResponseHeaders headers) {
            status = headers.status();
            if (headers.status().equals(HttpStatus.OK)) {
                start(headers.getLong(PeerProtocol.SNAPSHOT_FROM_BYTE, -1));
            }
        } else if (object instanceof HttpData data && responseText.length() < MAX_REASON_BYTES) {
            responseText.append(data.toString(StandardCharsets.UTF_8));
        }
    }

    private void start(long fromByte) {
        if (fromByte < 0 || fromByte > sizeBytes) {
            fail("the receiver asks for byte " + fromByte + " of " + sizeBytes);
            return;
        }
        position = fromByte;
        readNext();
    }

    @Override
    public void onError(Throwable cause) {
        fail(ConnectionFailures.text(cause));
    }

    @Override
    public void onComplete() {
        if (ended) {
            return;
        }
        if (HttpStatus.OK.equals(status) && responseText.toString().equals(PeerProtocol.DELIVERED)) {
            ended = true;
            timer.ended(true);
            callback.delivered();
        } else {
            fail(responseText.isEmpty() ? "the receiver ended the stream" : responseText.toString());
        }
    }
}

package io.garboard.proxy.transport;

import com.linecorp.armeria.common.stream.ClosedStreamException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A flow controller that counts queued bytes, and fails a closed stream's writes with {@link ClosedStreamException}.
 * Armeria treats any other write failure as a broken connection, which it drains and closes. That must not happen just
 * because a client cancels a call whose response is blocked by flow control.
 */
final class ForgivingFlowController implements Http2RemoteFlowController {

    /** Observes a connection's flow-controlled writes. A large response is written in several parts. */
    interface WriteObserver {

        void queued(int sizeBytes);

        /** Called when queued bytes have been written, or discarded with their stream. */
        void dequeued(int sizeBytes);

        /** Called just before a payload, or a part of one, is written. */
        void writing();
    }

    private final Http2RemoteFlowController delegate;
    private final WriteObserver observer;

    /** The queued payloads that are monitored for stalls: large ones, and those that exceed their stream's window. */
    private final Set<TrackedPayload> held = new LinkedHashSet<>();

    ForgivingFlowController(Http2RemoteFlowController delegate, WriteObserver observer) {
        this.delegate = delegate;
        this.observer = observer;
    }

    @Override
    public void addFlowControlled(Http2Stream stream, FlowControlled payload) {
        observer.queued(payload.size());
        TrackedPayload added = new TrackedPayload(stream, payload);
        added.track();
        delegate.addFlowControlled(stream, added);
    }

    /** Records which monitored payloads are blocked by flow control right now. Call once per periodic stall check. */
    void countBlocked() {
        held.forEach(each -> each.blockedChecks += windowSize(each.stream) <= 0 ? 1 : 0);
    }

    /** Returns, by stream and oldest first, the bytes that at least {@code checks} stall checks have found blocked. */
    Map<Http2Stream, Long> blockedFor(int checks) {
        Map<Http2Stream, Long> bytes = new LinkedHashMap<>();
        held.stream()
                .filter(each -> each.blockedChecks >= checks)
                .forEach(each -> bytes.merge(each.stream, (long) each.countedBytes, Long::sum));
        return bytes;
    }

    Stream<Http2Stream> withLargePayload() {
        return held.stream().filter(each -> each.large).map(each -> each.stream);
    }

    private final class TrackedPayload implements FlowControlled {
        private final Http2Stream stream;
        private final FlowControlled payload;
        private boolean tracked;
        private boolean large;
        private int blockedChecks;

        /** The bytes not yet reported as dequeued. {@code payload.size()} is too low if merged after a failed write. */
        private int countedBytes;

        TrackedPayload(Http2Stream stream, FlowControlled payload) {
            this.stream = stream;
            this.payload = payload;
            this.countedBytes = payload.size();
        }

        private void dequeued(int sizeBytes) {
            countedBytes -= sizeBytes;
            observer.dequeued(sizeBytes);
        }

        private void track() {
            large |= payload.size() >= StallMonitor.STALLED_BYTES;
            if (!tracked && (large || payload.size() > windowSize(stream))) {
                tracked = held.add(this);
            }
        }

        private void untrack() {
            if (tracked) {
                tracked = !held.remove(this);
            }
        }

        @Override
        public void error(ChannelHandlerContext ctx, Throwable cause) {
            untrack();
            dequeued(countedBytes);
            // Keep the cause: Netty's codec finds the stream error there, and leaves the connection open.
            boolean streamOnly = cause instanceof Http2Exception e && Http2Exception.isStreamError(e);
            payload.error(ctx, streamOnly ? new ClosedStreamException(cause) : cause);
        }

        @Override
        public int size() {
            return payload.size();
        }

        @Override
        public void writeComplete() {
            untrack();
            payload.writeComplete();
        }

        @Override
        public void write(ChannelHandlerContext ctx, int allowedBytes) {
            if (allowedBytes > 0 || payload.size() == 0) {
                observer.writing();
            }
            payload.write(ctx, allowedBytes);
            int written = countedBytes - payload.size();
            if (written > 0) {
                blockedChecks = 0;
                dequeued(written);
            }
        }

        @Override
        public boolean merge(ChannelHandlerContext ctx, FlowControlled next) {
            if (!(next instanceof TrackedPayload other) || !payload.merge(ctx, other.payload)) {
                return false;
            }
            countedBytes += other.countedBytes;
            other.untrack();
            track();
            return true;
        }
    }

    @Override
    public boolean hasFlowControlled(Http2Stream stream) {
        return delegate.hasFlowControlled(stream);
    }

    @Override
    public void writePendingBytes() throws Http2Exception {
        delegate.writePendingBytes();
    }

    @Override
    public void listener(Listener listener) {
        delegate.listener(listener);
    }

    @Override
    public boolean isWritable(Http2Stream stream) {
        return delegate.isWritable(stream);
    }

    @Override
    public void channelWritabilityChanged() throws Http2Exception {
        delegate.channelWritabilityChanged();
    }

    @Override
    public void updateDependencyTree(int childStreamId, int parentStreamId, short weight, boolean exclusive) {
        delegate.updateDependencyTree(childStreamId, parentStreamId, weight, exclusive);
    }

    @Override
    public void channelHandlerContext(ChannelHandlerContext ctx) throws Http2Exception {
        delegate.channelHandlerContext(ctx);
    }

    @Override
    public ChannelHandlerContext channelHandlerContext() {
        return delegate.channelHandlerContext();
    }

    @Override
    public void initialWindowSize(int newWindowSize) throws Http2Exception {
        delegate.initialWindowSize(newWindowSize);
    }

    @Override
    public int initialWindowSize() {
        return delegate.initialWindowSize();
    }

    @Override
    public int windowSize(Http2Stream stream) {
        return delegate.windowSize(stream);
    }

    @Override
    public void incrementWindowSize(Http2Stream stream, int delta) throws Http2Exception {
        delegate.incrementWindowSize(stream, delta);
    }
}

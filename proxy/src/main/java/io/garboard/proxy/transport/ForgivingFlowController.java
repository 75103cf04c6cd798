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
 * Names the failure of what was still to be written when a stream was closed. The HTTP library takes any failure to write
 * but {@link ClosedStreamException} for a broken connection, which takes no more calls and is closed after its last stream;
 * but a client that cancels a call whose answer is held up by flow control breaks nothing.
 */
final class ForgivingFlowController implements Http2RemoteFlowController {

    /** Hears of what is sent on a connection: a large answer goes piece by piece. */
    interface Outflow {

        /** So many bytes more wait to be written. */
        void queued(int sizeBytes);

        /** So many fewer, since they were written, or their stream is gone. */
        void left(int sizeBytes);

        /** Something is about to be written. */
        void writing();
    }

    private final Http2RemoteFlowController delegate;
    private final Outflow sent;

    /** The queued payloads that are worth taking back from a stalled client: large ones, and those beyond their window. */
    private final Set<Forgiving> held = new LinkedHashSet<>();

    ForgivingFlowController(Http2RemoteFlowController delegate, Outflow sent) {
        this.delegate = delegate;
        this.sent = sent;
    }

    @Override
    public void addFlowControlled(Http2Stream stream, FlowControlled payload) {
        sent.queued(payload.size());
        Forgiving added = new Forgiving(stream, payload);
        added.track();
        delegate.addFlowControlled(stream, added);
    }

    /** Counts one check for each payload that its stream's own window holds up. */
    void countBlocked() {
        held.forEach(each -> each.blockedChecks += windowSize(each.stream) <= 0 ? 1 : 0);
    }

    /** The unsent bytes of each stream that has sent nothing for so many checks, oldest payload first. */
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

    private final class Forgiving implements FlowControlled {
        private final Http2Stream stream;
        private final FlowControlled payload;
        private boolean tracked;
        private boolean large;
        private int blockedChecks;

        /** Reported as queued, and not yet as left. The payload's size will not do: a merge after a failed write lowers it. */
        private int countedBytes;

        Forgiving(Http2Stream stream, FlowControlled payload) {
            this.stream = stream;
            this.payload = payload;
            this.countedBytes = payload.size();
        }

        private void left(int sizeBytes) {
            countedBytes -= sizeBytes;
            sent.left(sizeBytes);
        }

        private void track() {
            large |= payload.size() >= StallMonitor.STALLED_BYTES;
            if (!tracked && (large || payload.size() > windowSize(stream))) {
                tracked = held.add(this);
            }
        }

        private void forget() {
            if (tracked) {
                tracked = !held.remove(this);
            }
        }

        @Override
        public void error(ChannelHandlerContext ctx, Throwable cause) {
            forget();
            left(countedBytes);
            // The codec looks for its own exception among the causes, and finds that only a stream is concerned.
            boolean streamOnly = cause instanceof Http2Exception e && Http2Exception.isStreamError(e);
            payload.error(ctx, streamOnly ? new ClosedStreamException(cause) : cause);
        }

        @Override
        public int size() {
            return payload.size();
        }

        @Override
        public void writeComplete() {
            forget();
            payload.writeComplete();
        }

        @Override
        public void write(ChannelHandlerContext ctx, int allowedBytes) {
            if (allowedBytes > 0 || payload.size() == 0) {
                sent.writing();
            }
            payload.write(ctx, allowedBytes);
            int written = countedBytes - payload.size();
            if (written > 0) {
                blockedChecks = 0;
                left(written);
            }
        }

        @Override
        public boolean merge(ChannelHandlerContext ctx, FlowControlled next) {
            if (!(next instanceof Forgiving other) || !payload.merge(ctx, other.payload)) {
                return false;
            }
            countedBytes += other.countedBytes;
            other.forget();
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

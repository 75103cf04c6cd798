package io.garboard.proxy.transport;

import io.garboard.proxy.Keepalive;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.ChannelOutputShutdownEvent;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds to one connection what the HTTP library lacks: an end for those that never ask for anything, turns for those that
 * ask for much, pings as in gRPC, a limit on streams that holds from the first one on, and a writer that survives cancelled
 * streams. Confined to the connection's event loop, but for what {@link OpenConnections} asks.
 *
 * <p>It sits below the HTTP/2 handler, which is added to the pipeline once the client has shown that it speaks HTTP/2. That
 * handler's first act is to write its settings, before it reads any request: this is when its parts are fitted.
 */
public final class ConnectionGuard extends ChannelDuplexHandler {

    /**
     * What a listener expects of its connections.
     *
     * @param pings how often the other side may ping
     * @param keepalive when this side does
     * @param maxStreams open at a time
     * @param service serves what the HTTP library does not
     */
    public record Rules(PingPolicy.Pace pings, Keepalive keepalive, int maxStreams, FrameService service) {}

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionGuard.class);

    /** A connection is in use for so long after each byte. */
    private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** For a last frame to reach a client that still reads. */
    private static final long FAREWELL_MILLIS = 200;

    /**
     * Armeria aborts the calls of an HTTP/1.1 connection one second after it has closed ({@code
     * HttpServerHandler.channelInactive}). Until this time has passed, the limits of an open connection apply to them.
     */
    private static final long HTTP1_ABORT_MILLIS = 2_000;

    /** Of one event loop: it needs some milliseconds for them. */
    private static final int MANY_TASKS = 16;

    private static final int ACCEPTOR_PAUSE_MILLIS = 10;

    private final Channel channel;
    private final Rules rules;
    private final OpenConnections connections;
    private final ClientConnection client;
    private final Turns turns;
    private final PacedReader reader;
    private final StallMonitor stalls;

    /** Null before the other side has spoken HTTP/2. Written by the event loop. */
    private volatile @Nullable OpenStreams streams;

    /** Likewise. */
    private volatile @Nullable GoAway goAway;

    private @Nullable SilenceMonitor silence;
    private @Nullable BandwidthPings bandwidthPings;
    private @Nullable Future<?> deadline;
    private boolean closing;
    private boolean heardBefore;
    private boolean unflushed;
    private volatile boolean established;
    private volatile boolean authenticated;
    private volatile long heardNanos = System.nanoTime();

    /** Without an answer, or with one that goes on. Written by the event loop. */
    private volatile int http1Requests;

    private ConnectionGuard(Channel channel, Rules rules, OpenConnections connections) {
        this.channel = channel;
        this.turns = Turns.of(channel.eventLoop());
        this.rules = rules;
        this.connections = connections;
        this.client = new ClientConnection(
                channel.eventLoop(), connections.buffers(), connections.limits().connectionBytes());
        this.reader = new PacedReader(channel, client, turns);
        this.stalls = new StallMonitor(channel, client, connections.buffers(), reader, this::close);
    }

    /** Guards a new connection, from its first moment on. */
    static void install(ChannelPipeline pipeline, ArmeriaPipeline armeria, Rules rules, OpenConnections connections) {
        consolidateFlushes(pipeline);
        paceAcceptor(pipeline.channel());
        ConnectionGuard guard = new ConnectionGuard(pipeline.channel(), rules, connections);
        armeria.afterTlsDetection(pipeline, () -> {
            leaveClosingToGuard(pipeline.channel().config());
            armeria.addBeforeHttp(pipeline, guard);
            pipeline.addAfter(pipeline.context(guard).name(), null, Http1Guard.installer(guard));
        });
        guard.start();
    }

    /**
     * Answers come from the apply loop as many at a time as a batch has, each with a flush. Those of one connection go out
     * in one system call, when the event loop has made all of them.
     *
     * <p>This demands that the channel has no marks for what waits in front of its socket, as the HTTP library sees to:
     * whatever passes the high one is flushed at once, which brings the channel back under the low one, at which the HTTP/2
     * handler writes what waits. That may happen between the header of a frame and its payload.
     *
     * <p>Nor may many flushes bring one forward. The HTTP/2 handler flushes while it closes a stream: whoever hears then
     * that something has left, and writes, finds that stream half closed, which ends the connection.
     */
    private static void consolidateFlushes(ChannelPipeline pipeline) {
        if (pipeline.get(FlushConsolidationHandler.class) != null) {
            pipeline.replace(
                    FlushConsolidationHandler.class, null, new FlushConsolidationHandler(Integer.MAX_VALUE, true));
        }
    }

    /** Netty would close what the other side has closed, or what cannot be written to, with all its streams at once. */
    private static void leaveClosingToGuard(ChannelConfig config) {
        config.setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        config.setAutoClose(false);
    }

    /**
     * New connections come to their event loop as tasks, and so do answers: if it has too many to do, the next ones wait in
     * front of the listener for a moment.
     */
    private static void paceAcceptor(Channel channel) {
        Channel listener = channel.parent();
        if (channel.eventLoop() instanceof SingleThreadEventExecutor loop
                && loop.pendingTasks() > MANY_TASKS
                && listener.config().isAutoRead()) {
            listener.config().setAutoRead(false);
            var unused = loop.schedule(
                    () -> listener.config().setAutoRead(true), ACCEPTOR_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private void start() {
        client.attach(channel);
        connections.add(this);
        var unused = channel.closeFuture().addListener(future -> {
            connections.remove(this);
            if (deadline != null) {
                deadline.cancel(false);
            }
        });
        deadline = channel.eventLoop()
                .schedule(this::closeUnlessEstablished, connections.limits().establishMillis(), TimeUnit.MILLISECONDS);
    }

    // ---- connections that are not needed, asked for by any thread ----

    private void closeUnlessEstablished() {
        if (!established) {
            close();
        }
    }

    /** Whether both come from one host to one port. */
    boolean hasSameSource(ConnectionGuard other) {
        return Objects.equals(channel.localAddress(), other.channel.localAddress())
                && Objects.equals(host(), other.host());
    }

    private @Nullable InetAddress host() {
        return channel.remoteAddress() instanceof InetSocketAddress remote ? remote.getAddress() : null;
    }

    boolean isEstablished() {
        return established;
    }

    long heardNanos() {
        return heardNanos;
    }

    /**
     * Whether it would hardly be missed. A gRPC client reconnects at once, so evicting one only starts a storm, and a client with
     * a certificate is never evicted.
     */
    boolean isIdle() {
        OpenStreams open = streams;
        boolean isGrpc = open != null && rules.service() != FrameService.NONE;
        boolean inUse =
                (open != null && !open.isNone()) || http1Requests > 0 || System.nanoTime() - heardNanos < BUSY_NANOS;
        return !established || !(inUse || isGrpc || authenticated);
    }

    void closeIfIdle() {
        channel.eventLoop().execute(() -> {
            if (isIdle()) {
                close();
            } else if (channel.isActive()) {
                connections.keep(this);
            }
        });
    }

    /** Does not wait for the client, as a close through the HTTP/2 handler would. On the event loop. */
    void close() {
        ChannelHandlerContext ctx = channel.pipeline().context(this);
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        if (tls != null) {
            tls.setCloseNotifyFlushTimeoutMillis(FAREWELL_MILLIS);
        }
        if (goAway != null && !closing && channel.isActive()) {
            goAway.finish();
        }
        if (ctx == null) {
            var unused = channel.close();
        } else {
            close(ctx, ctx.newPromise());
        }
    }

    /** Any thread. */
    void closeLater() {
        channel.eventLoop().execute(() -> close());
    }

    /** Tells an HTTP/2 client to start no more calls here. */
    void goAway() {
        channel.eventLoop().execute(() -> {
            if (goAway != null && !closing) {
                goAway.announce();
            }
        });
    }

    boolean isStopping() {
        return connections.isStopping();
    }

    /** After {@link #goAway()}: whether a call may still be on its way. */
    boolean expectsCalls() {
        GoAway sent = goAway;
        return sent == null ? !established : !sent.isFinal();
    }

    /** Whether a call is open. It stays so until its response has reached the socket. */
    boolean isSending() {
        OpenStreams open = streams;
        return (open != null && !open.isNone()) || http1Requests > 0;
    }

    /** Called about once a second. */
    void check() {
        channel.eventLoop().execute(() -> {
            if (!closing) {
                stalls.check(System.nanoTime(), isStopping());
            }
        });
    }

    // ---- what comes in ----

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object msg) throws Exception {
        heardNanos = System.nanoTime();
        if (!heardBefore) {
            heardBefore = true;
            authenticated = hasCertificate();
        }
        if (!(msg instanceof ByteBuf bytes)) {
            super.channelRead(ctx, msg);
            return;
        }
        stalls.received(bytes.readableBytes());
        if (closing) {
            bytes.release();
            return;
        }
        reader.read(ctx, bytes);
    }

    private boolean hasCertificate() {
        SslHandler tls = channel.pipeline().get(SslHandler.class);
        try {
            return tls != null && tls.engine().getSession().getPeerCertificates().length > 0;
        } catch (SSLPeerUnverifiedException e) {
            return false;
        }
    }

    /** So many requests of HTTP/1.1 are open now. */
    void http1Requests(int open) {
        // In this order, so that a stop sees the first request as either expected or open.
        http1Requests = open;
        established = true;
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) throws Exception {
        if (silence != null) {
            silence.stop();
        }
        reader.close();
        super.channelInactive(ctx);
        // Not before: for a call that has not ended, the member would read all that waits.
        if (http1Requests == 0) {
            client.closed();
        } else {
            client.buffersFreed();
            var unused = channel.eventLoop().schedule(client::closed, HTTP1_ABORT_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    // ---- what goes out ----

    @Override
    public void write(ChannelHandlerContext ctx, Object msg, ChannelPromise promise) throws Exception {
        unflushed = true;
        if (streams == null) {
            Http2ConnectionHandler http2 = ctx.pipeline().get(Http2ConnectionHandler.class);
            if (http2 != null) {
                fit(ctx, http2);
                if (isStopping()) {
                    // The connection was still in its handshakes when the others were told.
                    goAway();
                }
            } else {
                // An answer to a request of HTTP/1.1.
                established = true;
            }
        }
        if (bandwidthPings != null && msg instanceof ByteBuf frame && bandwidthPings.withholds(frame)) {
            frame.release();
            promise.trySuccess();
        } else if (msg instanceof ByteBuf bytes && ClientConnection.hasSocketBacklog(channel)) {
            int sizeBytes = bytes.readableBytes();
            super.write(ctx, msg, promise.unvoid().addListener(sent -> {
                stalls.sent(sizeBytes);
                client.bytesSent();
            }));
        } else {
            super.write(ctx, msg, promise);
        }
    }

    /** HTTP/2 flushes after every read, and TLS would allocate a buffer to find that it has nothing to send. */
    @Override
    public void flush(ChannelHandlerContext ctx) {
        if (unflushed) {
            unflushed = false;
            ctx.flush();
        }
    }

    private void fit(ChannelHandlerContext ctx, Http2ConnectionHandler http2) {
        Http2Connection connection = http2.connection();
        ChannelHandlerContext above = ctx.pipeline().context(http2);
        OpenStreams open = new OpenStreams(above, http2, rules.maxStreams(), connections);
        connection.addListener(open);
        connection.addListener(new CloseAfterError());
        streams = open;
        GoAway farewell = new GoAway(above, http2);
        goAway = farewell;
        bandwidthPings = new BandwidthPings(channel.eventLoop(), () -> {
            if (!closing && channel.isActive()) {
                var unused = http2.encoder().writePing(above, true, BandwidthPings.PAYLOAD, above.newPromise());
                above.flush();
            }
        });
        PingPolicy pings = new PingPolicy(rules.pings());
        var flow = new ForgivingFlowController(connection.remote().flowController(), new Sent(pings));
        connection.remote().flowController(flow);
        stalls.watch(open, flow);
        Http2FrameListener served =
                rules.service().serve(http2, channel, http2.decoder().frameListener());
        http2.decoder().frameListener(new FrameWatch(served, http2, pings, open, farewell, () -> established = true));
        if (rules.keepalive().intervalMillis() > 0) {
            silence = new SilenceMonitor(ctx, http2, rules.keepalive(), this::heardNanos, this::close);
            silence.start();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
        if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
            connections.rejections().handshakeFailed(channel.remoteAddress(), handshake.cause());
        }
        if (event instanceof ChannelInputShutdownEvent || event instanceof ChannelOutputShutdownEvent) {
            close(ctx, ctx.newPromise());
        } else {
            super.userEventTriggered(ctx, event);
        }
    }

    /**
     * Closed with thousands of streams at once, it would keep the event loop from all others for as long as half a second.
     */
    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
        if (closing) {
            var unused = channel.closeFuture().addListener(done -> promise.trySuccess());
            return;
        }
        closing = true;
        reader.close();
        if (streams != null) {
            client.closing();
        }
        channel.config().setAutoRead(false);
        closeInTurns(ctx, promise);
    }

    private void closeInTurns(ChannelHandlerContext ctx, ChannelPromise promise) {
        OpenStreams open = streams;
        boolean ended = true;
        try {
            ended = open == null || !channel.isOpen() || open.endSome();
        } catch (Http2Exception e) {
            LOG.debug("remaining streams will close with their connection", e);
        }
        if (ended) {
            var unused = ctx.close(promise);
        } else {
            turns.addFirst(() -> closeInTurns(ctx, promise));
        }
    }

    /** The HTTP/2 handler closes only once its GOAWAY is written, which a client prevents by not reading. */
    private final class CloseAfterError extends Http2ConnectionAdapter {
        @Override
        public void onGoAwaySent(int lastStreamId, long errorCode, ByteBuf debugData) {
            if (errorCode != Http2Error.NO_ERROR.code()) {
                var unused = channel.eventLoop().schedule(() -> close(), FAREWELL_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    private final class Sent implements ForgivingFlowController.Outflow {
        private final PingPolicy pings;

        Sent(PingPolicy pings) {
            this.pings = pings;
        }

        @Override
        public void queued(int sizeBytes) {
            if (sizeBytes > 0) {
                client.unsent(sizeBytes);
            }
        }

        @Override
        public void left(int sizeBytes) {
            stalls.sent(sizeBytes);
            client.unsent(-sizeBytes);
        }

        @Override
        public void writing() {
            pings.sentData();
        }
    }
}

package io.garboard.client;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.garboard.client.UpstreamConfig.User;
import io.garboard.client.UpstreamConnection.Opening;
import io.garboard.config.ListenUrl;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.EventExecutor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the connections to the upstream's members. Calls go to one member for as long as it works, so that a client
 * sees its own writes in serializable reads. A call that never reached that member fails over to the next. Thread-safe.
 */
public final class UpstreamEndpoints {

    private static final Logger LOG = LoggerFactory.getLogger(UpstreamEndpoints.class);

    private static final long GOAWAY_MILLIS = 1_000;

    /** Less than the monitor's timeout, so that a member with a stuck login does not count as a dead host. */
    private static final long MEMBER_LOGIN_WAIT_MILLIS = 2_500;

    private final List<ListenUrl> urls;
    private final UpstreamConfig config;
    private final CertificateGuard guard = new CertificateGuard();
    private final Transport transport;
    private final List<Lane> lanes = new ArrayList<>();
    private final Map<ListenUrl, String> failures = new ConcurrentHashMap<>();
    private final AtomicInteger nextLane = new AtomicInteger();
    private final AtomicInteger current = new AtomicInteger();
    /** Authenticates the proxy's own calls; null if no user is configured. */
    private final @Nullable UpstreamLogin login;
    /** One login per endpoint, for the proxy's own calls to a specific member; empty if no user is configured. */
    private final List<UpstreamLogin> logins = new ArrayList<>();
    /** The reason for refusing new streaming calls; null while they are allowed. */
    private volatile @Nullable String streamRefusal;

    /** @throws IOException if a TLS file cannot be used */
    public UpstreamEndpoints(UpstreamConfig config, EventLoopGroup loops, Transport transport) throws IOException {
        config.loadTls();
        this.urls = config.endpoints();
        User user = config.user();
        this.login = user == null ? null : new UpstreamLogin(user, UpstreamLogin.TIMEOUT_MILLIS, this::begin);
        for (int i = 0; user != null && i < urls.size(); i++) {
            int endpoint = i;
            logins.add(new UpstreamLogin(
                    user,
                    MEMBER_LOGIN_WAIT_MILLIS,
                    (opening, listener, opened) -> beginAt(endpoint, opening, listener, opened)));
        }
        this.config = config;
        this.transport = transport;
        for (EventExecutor loop : loops) {
            lanes.add(new Lane((EventLoop) loop));
        }
    }

    public int size() {
        return urls.size();
    }

    ListenUrl url(int endpoint) {
        return urls.get(endpoint);
    }

    /** Returns a text that lists each endpoint with its last connection error. */
    String describeFailures() {
        return urls.stream()
                .map(url -> url + ": " + failures.getOrDefault(url, "no response"))
                .collect(Collectors.joining("; "));
    }

    /** Returns the index of the endpoint that currently receives calls. */
    public int current() {
        return current.get();
    }

    /** Switches calls to endpoint {@code to}, unless {@code from} is no longer the current endpoint. */
    void change(int from, int to, String why) {
        if (from != to && current.compareAndSet(from, to)) {
            LOG.warn("switching to upstream endpoint {} from {}: {}", urls.get(to), urls.get(from), why);
            // The old endpoint is no longer monitored, so dead calls on it would go unnoticed.
            abandon(from, why);
        }
    }

    /**
     * Moves on from an endpoint that has failed a {@link #read}, without blocking. Leaving would abort a login in
     * progress, so that happens only once the login has failed.
     */
    public void tryNext(int from, String why) {
        Runnable leave = () -> change(from, (from + 1) % urls.size(), why);
        if (login == null) {
            leave.run();
        } else {
            login.unlessLoginSucceeds(leave);
        }
    }

    /** Records the etcd version of the current endpoint. */
    void observeVersion(String version) {
        guard.observe(version);
    }

    /** Ends the streams to a failed or replaced endpoint, and closes its connections after a grace period. */
    void abandon(int endpoint, String why) {
        lanes.forEach(lane -> lane.loop.execute(() -> lane.retire(endpoint, why)));
    }

    /** Starts a call, on the caller's event loop if any. A call that never reached a server may fail over. */
    void call(Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened) {
        if (login != null && opening.own()) {
            login.call(opening, listener, opened);
        } else {
            begin(opening, listener, opened);
        }
    }

    /** Performs a read on the proxy's own behalf. */
    public <I extends MessageLite, O extends MessageLite> CompletableFuture<O> read(
            MethodDescriptor<I, ?> method, Parser<O> responses, I request, long timeoutMillis) {
        return UnaryCall.ask(
                (opening, listener) -> call(opening, listener, _ -> {}),
                EtcdMethod.reads(method, responses),
                request,
                timeoutMillis);
    }

    private void begin(Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened) {
        Lane lane = lane();
        Transport.execute(
                lane.loop, () -> lane.call(new Attempt(lane, opening, listener, opened, current(), urls.size() - 1)));
    }

    /** Starts a call at the given endpoint, which need not be the current one, without failover. */
    void callAt(int endpoint, Opening opening, UpstreamCall.Listener listener) {
        if (!logins.isEmpty() && opening.own()) {
            logins.get(endpoint).call(opening, listener, _ -> {});
        } else {
            beginAt(endpoint, opening, listener, _ -> {});
        }
    }

    private void beginAt(int endpoint, Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened) {
        Lane lane = lane();
        Transport.execute(lane.loop, () -> lane.call(new Attempt(lane, opening, listener, opened, endpoint, 0)));
    }

    /** Fails all client-streaming calls, such as watches, and refuses new ones. Other calls still complete. */
    public void endStreams(String why) {
        streamRefusal = why;
        lanes.forEach(lane -> lane.loop.execute(() -> lane.endStreams(why)));
    }

    /** Closes all connections. */
    public void abandonAll(String why) {
        lanes.forEach(lane -> lane.loop.execute(() -> lane.closeAll(why)));
    }

    /** Returns the current thread's event loop, or any loop if it has none. */
    public EventLoop ownLoop() {
        return lane().loop;
    }

    boolean isOnEventLoop() {
        return ownLane() != null;
    }

    private @Nullable Lane ownLane() {
        for (Lane lane : lanes) {
            if (lane.loop.inEventLoop()) {
                return lane;
            }
        }
        return null;
    }

    private Lane lane() {
        Lane own = ownLane();
        return own != null ? own : lanes.get(Math.floorMod(nextLane.getAndIncrement(), lanes.size()));
    }

    @Override
    public String toString() {
        return urls.toString();
    }

    public void close() {
        abandonAll("the proxy is stopping");
    }

    /** The connections of one event loop. Confined to that loop. */
    private final class Lane {

        private final EventLoop loop;
        /** The open connections, indexed by endpoint. */
        private final List<List<UpstreamConnection>> connections = new ArrayList<>();

        /** The common name of each connection's client certificate. */
        private final Map<UpstreamConnection, String> certificateNames = new HashMap<>();

        Lane(EventLoop loop) {
            this.loop = loop;
            urls.forEach(_ -> connections.add(new ArrayList<>()));
        }

        void call(Attempt attempt) {
            String end = streamRefusal;
            if (end != null && !attempt.opening.last()) {
                attempt.ended(Status.UNAVAILABLE.withDescription(end), false);
                return;
            }
            UpstreamConnection connection;
            try {
                connection = connection(attempt.endpoint);
            } catch (IOException e) {
                attempt.ended(Status.UNAVAILABLE.withDescription("TLS: " + e.getMessage()), true);
                return;
            } catch (IllegalArgumentException e) {
                // If the exception escaped into the event loop, the caller would wait forever.
                attempt.ended(Status.UNAVAILABLE.withDescription("invalid endpoint: " + e.getMessage()), true);
                return;
            }
            attempt.sent = guard.apply(attempt.opening, Objects.requireNonNull(certificateNames.get(connection)));
            connection.call(attempt.sent, attempt, attempt::begun, () -> call(attempt));
        }

        /**
         * Returns a connection with a free stream, opening one if needed. Some etcd servers allow few streams per
         * connection, and each watch holds one for a long time.
         */
        private UpstreamConnection connection(int endpoint) throws IOException {
            List<UpstreamConnection> all = connections.get(endpoint);
            all.removeIf(one -> !one.isUsable() && certificateNames.remove(one) != null);
            for (UpstreamConnection one : all) {
                if (!one.isFull()) {
                    return one;
                }
            }
            UpstreamConnection made;
            // Lock, or another event loop could load a different certificate before commonName() is read.
            synchronized (config.tls()) {
                made = transport.connect(loop, urls.get(endpoint), config);
                certificateNames.put(
                        made, urls.get(endpoint).scheme().isTls() ? config.tls().commonName() : "");
            }
            all.add(made);
            return made;
        }

        void endStreams(String why) {
            connections.forEach(all -> all.forEach(open -> open.endStreams(why)));
        }

        /**
         * Takes an endpoint's connections out of use, and closes them after a delay, because a stopping member still
         * completes the requests that it admitted. If its GOAWAY arrives meanwhile, the drain timeout applies instead.
         */
        void retire(int endpoint, String why) {
            for (UpstreamConnection open : List.copyOf(connections.get(endpoint))) {
                connections.get(endpoint).remove(open);
                certificateNames.remove(open);
                open.endStreams(why);
                var _ = loop.schedule(
                        () -> {
                            if (open.isUsable()) {
                                open.close(why);
                            }
                        },
                        GOAWAY_MILLIS,
                        TimeUnit.MILLISECONDS);
            }
        }

        void closeAll(String why) {
            connections.forEach(all -> List.copyOf(all).forEach(open -> open.close(why)));
        }
    }

    /** One attempt of a call at one endpoint. */
    private final class Attempt implements UpstreamCall.Listener {

        private final Lane lane;
        private final Opening opening;
        private final UpstreamCall.Listener listener;
        private final Consumer<UpstreamCall> opened;
        private final int endpoint;
        private final int othersLeft;
        private boolean begun;
        private Opening sent;

        Attempt(
                Lane lane,
                Opening opening,
                UpstreamCall.Listener listener,
                Consumer<UpstreamCall> opened,
                int endpoint,
                int othersLeft) {
            this.lane = lane;
            this.opening = opening;
            this.sent = opening;
            this.listener = listener;
            this.opened = opened;
            this.endpoint = endpoint;
            this.othersLeft = othersLeft;
        }

        void begun(UpstreamCall call) {
            begun = true;
            opened.accept(call);
        }

        /** Whether the call can be retried elsewhere. A started stream cannot: its later requests would be lost. */
        private boolean mayBeRepeated() {
            return opening.last() || !begun;
        }

        @Override
        public void message(byte[] message) {
            listener.message(message);
        }

        @Override
        public @Nullable RangeRows rows() {
            return listener.rows();
        }

        @Override
        public int messageBytesMax() {
            return listener.messageBytesMax();
        }

        @Override
        public boolean isBudgeted() {
            return listener.isBudgeted();
        }

        @Override
        public void begins(int messageBytes) {
            listener.begins(messageBytes);
        }

        @Override
        public boolean hasRoom() {
            return listener.hasRoom();
        }

        @Override
        public void ended(Status status, boolean unseen) {
            if (unseen) {
                failures.put(urls.get(endpoint), String.valueOf(status.getDescription()));
            }
            if (!unseen || othersLeft == 0 || !mayBeRepeated()) {
                listener.ended(CertificateGuard.translate(sent, status), unseen);
                return;
            }
            int next = (endpoint + 1) % urls.size();
            change(endpoint, next, String.valueOf(status.getDescription()));
            // The monitor may have chosen another endpoint meanwhile.
            int chosen = current();
            lane.call(new Attempt(lane, opening, listener, opened, chosen == endpoint ? next : chosen, othersLeft - 1));
        }
    }
}

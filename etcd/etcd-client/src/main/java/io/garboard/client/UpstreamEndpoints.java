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
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The members of the upstream, and which of them is asked: one, as long as it works, so that a client sees its own writes
 * in reads that are not linearizable. Any thread.
 */
public final class UpstreamEndpoints {

    private static final Logger LOG = LoggerFactory.getLogger(UpstreamEndpoints.class);

    private static final long GOAWAY_MILLIS = 1_000;

    private final List<ListenUrl> urls;
    private final UpstreamConfig config;
    private final CertificateGuard guard = new CertificateGuard();
    private final Transport transport;
    private final List<Lane> lanes = new ArrayList<>();
    private final Map<ListenUrl, String> failures = new ConcurrentHashMap<>();
    private final AtomicInteger nextLane = new AtomicInteger();
    private final AtomicInteger current = new AtomicInteger();
    /** For what the proxy itself asks; null if that is in nobody's name. */
    private final @Nullable UpstreamLogin login;
    /** The same at each endpoint; empty if there is none. */
    private final List<UpstreamLogin> logins = new ArrayList<>();
    /** Why no stream may begin; null if one may. */
    private volatile @Nullable String streamsEnd;

    /** @throws IOException if a TLS file cannot be used */
    public UpstreamEndpoints(UpstreamConfig config, EventLoopGroup loops, Transport transport) throws IOException {
        if (config.endpoints().stream().anyMatch(url -> url.scheme().isTls())) {
            var unused = config.tls().newContext("");
        }
        this.urls = config.endpoints();
        User user = config.user();
        this.login = user == null ? null : new UpstreamLogin(user, this::begin);
        for (int i = 0; user != null && i < urls.size(); i++) {
            int endpoint = i;
            logins.add(new UpstreamLogin(
                    user, (opening, listener, opened) -> beginAt(endpoint, opening, listener, opened)));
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

    /** The endpoints, each with its last connection error. */
    String describeFailures() {
        return urls.stream()
                .map(url -> url + ": " + failures.getOrDefault(url, "no response"))
                .collect(Collectors.joining("; "));
    }

    /** The one that is asked. */
    public int current() {
        return current.get();
    }

    /** Has another one asked from now on, unless somebody else has seen to it. */
    public void change(int from, int to, String why) {
        if (from != to && current.compareAndSet(from, to)) {
            LOG.warn("switching to upstream endpoint {} from {}: {}", urls.get(to), urls.get(from), why);
            // Nobody asks it how it is from now on, so nobody would notice that what is still open there is dead.
            abandon(from, why);
        }
    }

    /** Takes the version of the member that is asked. */
    void observeVersion(String version) {
        guard.observe(version);
    }

    /** Ends all connections to an endpoint that does not answer any more, though they are open. */
    void abandon(int endpoint, String why) {
        lanes.forEach(lane -> lane.loop.execute(() -> lane.retire(endpoint, why)));
    }

    /** Begins a call, on the event loop of the caller if it is on one. What nobody has seen is tried at the others. */
    void call(Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened) {
        if (login != null && opening.own()) {
            login.call(opening, listener, opened);
        } else {
            begin(opening, listener, opened);
        }
    }

    /** A read on the proxy's own behalf. */
    public <I extends MessageLite, O extends MessageLite> CompletableFuture<O> read(
            MethodDescriptor<I, ?> method, Parser<O> responses, I request, long timeoutMillis) {
        return UnaryCall.ask(
                (opening, listener) -> call(opening, listener, call -> {}),
                EtcdMethod.reads(method, responses),
                request,
                timeoutMillis);
    }

    private void begin(Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened) {
        Lane lane = lane();
        Transport.execute(
                lane.loop, () -> lane.call(new Attempt(lane, opening, listener, opened, current(), urls.size() - 1)));
    }

    /** Begins a call at one of them, whichever is asked otherwise. */
    void callAt(int endpoint, Opening opening, UpstreamCall.Listener listener) {
        if (!logins.isEmpty() && opening.own()) {
            logins.get(endpoint).call(opening, listener, call -> {});
        } else {
            beginAt(endpoint, opening, listener, call -> {});
        }
    }

    private void beginAt(int endpoint, Opening opening, UpstreamCall.Listener listener, Consumer<UpstreamCall> opened) {
        Lane lane = lane();
        Transport.execute(lane.loop, () -> lane.call(new Attempt(lane, opening, listener, opened, endpoint, 0)));
    }

    /** Ends all calls that go on by themselves, as watches do, and takes no more of them. What was asked is still answered. */
    public void endStreams(String why) {
        streamsEnd = why;
        lanes.forEach(lane -> lane.loop.execute(() -> lane.endStreams(why)));
    }

    /** Ends all connections. */
    public void abandonAll(String why) {
        lanes.forEach(lane -> lane.loop.execute(() -> lane.closeAll(why)));
    }

    /** The event loop of the caller, or any if it is on none. */
    public Executor ownLoop() {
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

    /** The connections of one event loop, and confined to it. */
    private final class Lane {

        private final EventLoop loop;
        /** By endpoint. */
        private final List<List<UpstreamConnection>> connections = new ArrayList<>();

        /** The common name of each connection's certificate. */
        private final Map<UpstreamConnection, String> shownNames = new HashMap<>();

        Lane(EventLoop loop) {
            this.loop = loop;
            urls.forEach(url -> connections.add(new ArrayList<>()));
        }

        void call(Attempt attempt) {
            String end = streamsEnd;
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
                // Thrown into the event loop, it would leave the caller waiting for ever.
                attempt.ended(Status.UNAVAILABLE.withDescription("invalid endpoint: " + e.getMessage()), true);
                return;
            }
            attempt.sent = guard.apply(attempt.opening, Objects.requireNonNull(shownNames.get(connection)));
            connection.call(attempt.sent, attempt, attempt::begun);
        }

        /** One that takes a further call: some etcds allow few on a connection, and each watch is one for long. */
        private UpstreamConnection connection(int endpoint) throws IOException {
            List<UpstreamConnection> all = connections.get(endpoint);
            all.removeIf(one -> !one.isUsable() && shownNames.remove(one) != null);
            for (UpstreamConnection one : all) {
                if (!one.isFull()) {
                    return one;
                }
            }
            UpstreamConnection made;
            // Another lane's connection may load another certificate.
            synchronized (config.tls()) {
                made = transport.connect(loop, urls.get(endpoint), config);
                shownNames.put(
                        made, urls.get(endpoint).scheme().isTls() ? config.tls().commonName() : "");
            }
            all.add(made);
            return made;
        }

        void endStreams(String why) {
            connections.forEach(all -> all.forEach(open -> open.endStreams(why)));
        }

        /** A member that is stopping still answers what it has admitted. Its GOAWAY may be on its way, and brings a deadline of its own. */
        void retire(int endpoint, String why) {
            for (UpstreamConnection open : List.copyOf(connections.get(endpoint))) {
                connections.get(endpoint).remove(open);
                shownNames.remove(open);
                open.endStreams(why);
                var unused = loop.schedule(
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

    /** One call at one endpoint. */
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

        /** Further requests may have followed the first one, and would be missing elsewhere. */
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
            lane.call(new Attempt(lane, opening, listener, opened, next, othersLeft - 1));
        }
    }
}

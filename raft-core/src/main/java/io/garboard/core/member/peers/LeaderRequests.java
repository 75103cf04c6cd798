package io.garboard.core.member.peers;

import io.garboard.core.error.EtcdError;
import io.garboard.core.member.state.Scheduler;
import io.garboard.core.node.Leadership;
import io.garboard.core.node.Node;
import io.garboard.core.peer.PeerCallback;
import io.garboard.core.peer.PeerFailure;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.peer.wire.PeerResponse;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Routes requests to the leader, which may be this member. As in etcd, a request is retried until it gets a response,
 * times out or is cancelled, so it must be idempotent. Thread-safe.
 */
public final class LeaderRequests implements AutoCloseable {

    /** The retry delay, which avoids spinning on an unreachable leader. */
    private static final long RETRY_DELAY_MILLIS = 50;

    private static final long RENEWAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * An operation for the leader.
     *
     * @param request sent to a remote leader
     * @param decoder decodes a successful response
     * @param local executes the operation if this member leads
     * @param finalErrors errors from a remote leader that are not retried
     */
    public record Call<T>(
            PeerRequest request,
            Function<PeerResponse, T> decoder,
            Consumer<Attempt<T>> local,
            Set<EtcdError> finalErrors) {

        /** A call that is retried on every error from a remote leader. */
        public Call(PeerRequest request, Function<PeerResponse, T> decoder, Consumer<Attempt<T>> local) {
            this(request, decoder, local, Set.of());
        }
    }

    private final Node node;
    private final PeerNetwork network;
    private final RenewalBatches renewals;
    private final Scheduler scheduler;
    private final long timeoutMillis;
    private final Set<Attempt<?>> open = ConcurrentHashMap.newKeySet();
    private final AtomicLong attempts = new AtomicLong();
    private volatile boolean closed;

    public LeaderRequests(Node node, PeerNetwork network, Scheduler scheduler, long timeoutMillis) {
        this.node = node;
        this.network = network;
        this.renewals = new RenewalBatches(network::call);
        this.scheduler = scheduler;
        this.timeoutMillis = timeoutMillis;
    }

    public <T> void run(RequestContext context, Call<T> call, ResponseCallback<T> callback) {
        Attempt<T> attempt = new Attempt<>(context, call, callback);
        open.add(attempt);
        attempt.begin();
        if (closed) {
            attempt.fail(EtcdError.STOPPED);
        }
    }

    /**
     * Resends requests that went to a former leader, and lease renewals without a response for a second. Waiting for
     * their timeout could let a lease expire.
     */
    public void retryOverdue() {
        if (!open.isEmpty()) {
            open.stream()
                    .sorted(Comparator.comparingLong((Attempt<?> attempt) -> attempt.number))
                    .forEach(Attempt::retryIfOverdue);
            renewals.flush();
        }
    }

    /** A request in flight, with all its retries. They may overlap, and the first result or final error counts. */
    public final class Attempt<T> implements PeerCallback, ResponseCallback<T> {

        private final RequestContext context;
        private final Call<T> call;
        private final ResponseCallback<T> callback;
        private final long deadlineNanos = scheduler.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
        private final AtomicBoolean ended = new AtomicBoolean();
        private final long number = attempts.incrementAndGet();

        /** The member whose response is awaited; 0 if none. */
        private volatile long askedId;

        private volatile long askedNanos;

        private Attempt(RequestContext context, Call<T> call, ResponseCallback<T> callback) {
            this.context = context;
            this.call = call;
            this.callback = callback;
        }

        private void retryIfOverdue() {
            long asked = askedId;
            boolean overdue = call.request().hasLeaseRenew() && scheduler.nanoTime() - askedNanos >= RENEWAL_NANOS;
            if (asked != 0 && (overdue || asked != node.leadership().leaderId())) {
                begin();
            }
        }

        private void begin() {
            askedId = 0;
            if (ended.get()) {
                return;
            }
            Leadership leadership = node.leadership();
            long leftMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - scheduler.nanoTime());
            if (context.isEnded()) {
                fail(EtcdError.REQUEST_CANCELED);
            } else if (leftMillis <= 0) {
                fail(leadership.leaderId() == 0 ? EtcdError.NO_LEADER : EtcdError.TIMEOUT);
            } else if (leadership.leaderId() == 0) {
                retry();
            } else if (leadership.isLeader()) {
                call.local().accept(this);
            } else {
                askedNanos = scheduler.nanoTime();
                askedId = leadership.leaderId();
                if (call.request().hasLeaseRenew()) {
                    renewals.renew(leadership.leaderId(), call.request(), leftMillis, this);
                } else {
                    network.call(leadership.leaderId(), call.request(), leftMillis, this);
                }
            }
        }

        public void retry() {
            askedId = 0;
            scheduler.after(RETRY_DELAY_MILLIS, this::begin);
        }

        @Override
        public void respond(PeerResponse response) {
            if (!response.hasError()) {
                succeed(call.decoder().apply(response));
                return;
            }
            EtcdError error = PeerResponses.error(response.getError());
            if (error != null && call.finalErrors().contains(error)) {
                fail(error);
            } else {
                retry();
            }
        }

        @Override
        public void fail(PeerFailure failure) {
            retry();
        }

        @Override
        public void succeed(T response) {
            if (end()) {
                callback.succeed(response);
            }
        }

        @Override
        public void fail(EtcdError error) {
            if (end()) {
                callback.fail(error);
            }
        }

        @Override
        public void execute(Runnable task) {
            callback.execute(task);
        }

        private boolean end() {
            open.remove(this);
            return ended.compareAndSet(false, true);
        }
    }

    @Override
    public void close() {
        closed = true;
        open.forEach(attempt -> attempt.fail(EtcdError.STOPPED));
    }
}

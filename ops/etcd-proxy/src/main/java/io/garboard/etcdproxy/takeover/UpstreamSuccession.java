package io.garboard.etcdproxy.takeover;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.garboard.client.ClusterRoute;
import io.garboard.client.Transport;
import io.garboard.client.UpstreamConfig;
import io.garboard.client.UpstreamEndpoints;
import io.garboard.core.service.RequestContext;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.task.Poller;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.AlarmResponse;
import io.garboard.etcd.rpc.KVGrpc;
import io.garboard.etcd.rpc.MaintenanceGrpc;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.TxnResponse;
import io.grpc.MethodDescriptor;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Routes a proxy's requests to the upstream until its successor takes over, which is final.
 *
 * <p>This prevents split brain. Each check that finds the upstream in use and unfenced grants a read lease of
 * {@link Takeover#READ_LEASE_MILLIS}, and a takeover waits for such leases to expire. A request that the lease does not
 * cover is held until a later check shows which cluster was in use. Thread-safe.
 */
public final class UpstreamSuccession implements ClusterRoute {

    private static final Logger LOG = LoggerFactory.getLogger(UpstreamSuccession.class);

    private static final long TIMEOUT_MILLIS = 1_000;
    private static final long CHECK_MILLIS = Takeover.READ_LEASE_MILLIS / 3;

    /** The minimum pause between takeover checks, which run back to back while requests are held. */
    private static final long MIN_PAUSE_MILLIS = 10;

    /** How long requests that are in flight at the upstream may still take after the takeover. */
    private static final long DRAIN_MILLIS = 10_000;

    /** Permits reads from the cluster in use until {@code expiryNanos}. The successor's lease never expires. */
    private record ReadLease(UpstreamEndpoints cluster, long expiryNanos) {}

    /**
     * A read's response, an unsent write or a rejected write, held since {@code nanos} until the cluster in use is
     * known.
     *
     * @param rejectedByAlarm whether this is a write that the cluster rejected because of an alarm
     */
    private record UnconfirmedRequest(
            RequestContext context,
            long nanos,
            boolean rejectedByAlarm,
            Executor eventLoop,
            Runnable complete,
            Runnable retry) {}

    private final UpstreamEndpoints upstream;
    private final @Nullable UpstreamEndpoints successor;
    private final Queue<UnconfirmedRequest> unconfirmed = new ConcurrentLinkedQueue<>();
    private volatile ReadLease lease;
    private volatile Poller poller = Poller.NONE;
    private boolean reportedFence;

    // The fields below are confined to start(), and afterwards to the poller.
    /** The start time of the last check that found the upstream in use and unfenced. */
    private long unfencedNanos;

    private long takeoverNanos;
    private boolean hasRealAlarm;
    private boolean started;
    private boolean reportedUnknown;
    private String lastError = "";

    /**
     * @param successor null if no takeover is expected; nothing is checked then
     * @throws IOException if a TLS file cannot be used
     */
    public UpstreamSuccession(UpstreamConfig upstream, @Nullable UpstreamConfig successor, EventLoopGroup loops)
            throws IOException {
        this.upstream = new UpstreamEndpoints(upstream, loops, Transport.DIRECT);
        this.successor = successor == null ? null : new UpstreamEndpoints(successor, loops, Transport.DIRECT);
        this.lease = new ReadLease(this.upstream, System.nanoTime());
    }

    /** If there is a successor, blocks until the cluster in use is known, and then starts polling. */
    public void start(MemberThreads threads) throws InterruptedException {
        UpstreamEndpoints next = successor;
        if (next == null) {
            return;
        }
        TakeoverObserver observer =
                new TakeoverObserver(new ClusterProbe(upstream), new ClusterProbe(next), System::nanoTime);
        while (!check(observer, next)) {
            TimeUnit.MILLISECONDS.sleep(CHECK_MILLIS);
        }
        started = true;
        poller = threads.poll("garboard-succession", () -> mayChange() ? poll(observer, next) : drainUpstream());
    }

    @Override
    public boolean mayChange() {
        return successor != null && inUse() == upstream;
    }

    @Override
    public UpstreamEndpoints inUse() {
        return lease.cluster;
    }

    @Override
    public void confirmInUse(RequestContext context, UpstreamEndpoints cluster, Runnable complete, Runnable retry) {
        ReadLease held = lease;
        long nanos = System.nanoTime();
        if (cluster == held.cluster && (cluster == successor || nanos - held.expiryNanos < 0)) {
            complete.run();
        } else {
            hold(new UnconfirmedRequest(context, nanos, false, cluster.ownLoop(), complete, retry));
        }
    }

    @Override
    public void confirmAlarm(RequestContext context, UpstreamEndpoints cluster, Runnable complete, Runnable retry) {
        if (cluster == successor) {
            complete.run();
        } else {
            hold(new UnconfirmedRequest(context, System.nanoTime(), true, cluster.ownLoop(), complete, retry));
        }
    }

    private void hold(UnconfirmedRequest request) {
        unconfirmed.add(request);
        poller.wake();
        if (inUse() != upstream) {
            // The poller stops checking after the takeover, so the request must be resolved here.
            resolve();
        }
    }

    private long poll(TakeoverObserver observer, UpstreamEndpoints next) throws InterruptedException {
        try {
            var _ = check(observer, next);
        } finally {
            resolve();
            // Rate-limits the checks. The poller's own pause cannot, because each held request cuts it short.
            TimeUnit.MILLISECONDS.sleep(MIN_PAUSE_MILLIS);
        }
        return unconfirmed.isEmpty() ? CHECK_MILLIS - MIN_PAUSE_MILLIS : 0;
    }

    /** Aborts calls to the replaced upstream after a grace period, since a call to a dead host would never end. */
    private long drainUpstream() {
        long remainingMillis = DRAIN_MILLIS - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - takeoverNanos);
        if (remainingMillis > 0) {
            return remainingMillis;
        }
        upstream.abandonAll("the successor has taken over");
        return Long.MAX_VALUE;
    }

    /** Renews the read lease or moves it to the successor. Returns whether either cluster is known to be in use. */
    private boolean check(TakeoverObserver observer, UpstreamEndpoints next) throws InterruptedException {
        long began = System.nanoTime();
        switch (observer.check()) {
            case UPSTREAM -> {
                unfencedNanos = began;
                hasRealAlarm = observer.isAlarmed();
                reportedUnknown = false;
                lease = new ReadLease(upstream, began + TimeUnit.MILLISECONDS.toNanos(Takeover.READ_LEASE_MILLIS));
                return true;
            }
            case SUCCESSOR -> {
                takeoverNanos = System.nanoTime();
                lease = new ReadLease(next, 0);
                LOG.warn("{} has taken over from {}", next, upstream);
                upstream.endStreams(next + " has taken over");
                return true;
            }
            case PENDING -> {
                if (began - lease.expiryNanos > 0) {
                    // The successor had not taken over when the check began, so earlier reads were not stale.
                    lease = new ReadLease(upstream, began);
                }
            }
            case UNKNOWN -> {
                if (!reportedUnknown) {
                    LOG.warn(
                            "requests wait: {} {}, and {} does not confirm a takeover. Check both clusters, or restart this proxy"
                                    + " without --successor and with the cluster in use as --upstream",
                            upstream,
                            observer.isSwitching()
                                    ? "may have been replaced"
                                    : "is unreachable, fenced or an unused copy",
                            next);
                }
                reportedUnknown = true;
            }
        }
        return false;
    }

    /** Completes or retries each held request that the last check has decided. */
    private void resolve() {
        List<UnconfirmedRequest> undecided = new ArrayList<>();
        for (UnconfirmedRequest request = unconfirmed.poll(); request != null; request = unconfirmed.poll()) {
            ReadLease held = lease;
            if (held.cluster != upstream || request.context.isEnded()) {
                request.eventLoop.execute(request.retry);
            } else if (request.rejectedByAlarm && request.nanos - unfencedNanos < 0) {
                request.eventLoop.execute(hasRealAlarm ? request.complete : request.retry);
            } else if (!request.rejectedByAlarm && request.nanos - held.expiryNanos < 0) {
                request.eventLoop.execute(request.complete);
            } else {
                undecided.add(request);
            }
        }
        unconfirmed.addAll(undecided);
    }

    /** Logs an error if a migration has blocked the cluster's writes, and this proxy has no successor to use. */
    @Override
    public void observeAlarms(List<AlarmMember> alarms) {
        boolean isFenced = !mayChange() && Takeover.isFenced(alarms);
        if (isFenced && !reportedFence) {
            LOG.error(
                    "{} is fenced by a migration and rejects writes: reads will be stale once the new"
                            + " cluster is in use. Restart this proxy with the new cluster as --upstream",
                    inUse());
        }
        reportedFence = isFenced;
    }

    @Override
    public void close() {
        poller.close();
        upstream.close();
        if (successor != null) {
            successor.close();
        }
    }

    private final class ClusterProbe implements TakeoverObserver.Probe {
        private final UpstreamEndpoints cluster;

        ClusterProbe(UpstreamEndpoints cluster) {
            this.cluster = cluster;
        }

        @Override
        public @Nullable List<AlarmMember> alarms() throws InterruptedException {
            AlarmResponse response =
                    call(MaintenanceGrpc.getAlarmMethod(), AlarmResponse.parser(), AlarmRequest.getDefaultInstance());
            return response == null ? null : response.getAlarmsList();
        }

        @Override
        public @Nullable TxnResponse read(TxnRequest request) throws InterruptedException {
            return call(KVGrpc.getTxnMethod(), TxnResponse.parser(), request);
        }

        private <I extends MessageLite, O extends MessageLite> @Nullable O call(
                MethodDescriptor<I, ?> method, Parser<O> parser, I request) throws InterruptedException {
            int endpoint = cluster.current();
            String error;
            try {
                return cluster.read(method, parser, request, TIMEOUT_MILLIS).get(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
            } catch (ExecutionException e) {
                error = cluster + ": "
                        + (e.getCause() == null ? e : e.getCause().getMessage());
            } catch (TimeoutException _) {
                error = cluster + " has not responded for " + TIMEOUT_MILLIS + " ms";
            }
            if (!error.equals(lastError)) {
                LOG.warn("failed to check for a takeover: {}", error);
            }
            lastError = error;
            if (cluster != upstream || !started) {
                // Automatic failover covers only the cluster in use, and only after startup.
                cluster.tryNext(endpoint, error);
            }
            return null;
        }
    }
}

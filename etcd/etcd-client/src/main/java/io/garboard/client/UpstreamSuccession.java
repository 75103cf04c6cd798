package io.garboard.client;

import com.google.protobuf.MessageLite;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.Takeover;
import io.garboard.core.service.TakeoverObserver;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.AlarmResponse;
import io.garboard.etcd.rpc.KVGrpc;
import io.garboard.etcd.rpc.MaintenanceGrpc;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.TxnResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Which of two clusters is asked: the upstream, or the successor once that has taken its place, for good. It looks for itself,
 * by the rules of {@link Takeover}, so nobody has to tell the proxies, and no two of them ever use different clusters.
 *
 * <p>A thread of its own looks, until the successor is in use; all else is for any thread.
 */
final class UpstreamSuccession implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(UpstreamSuccession.class);

    private static final EtcdMethod<AlarmRequest, AlarmResponse> ALARMS =
            EtcdMethod.reads(MaintenanceGrpc.getAlarmMethod(), AlarmResponse.parser());
    private static final EtcdMethod<TxnRequest, TxnResponse> MARKS =
            EtcdMethod.reads(KVGrpc.getTxnMethod(), TxnResponse.parser());

    private static final long ANSWER_MILLIS = 1_000;
    private static final long LOOK_MILLIS = Takeover.TRUE_MILLIS / 3;
    /** While requests wait. */
    private static final long HURRY_MILLIS = 10;
    /** For what is still under way at the upstream when its place is taken. */
    private static final long GOODBYE_MILLIS = 10_000;

    /**
     * What was seen last.
     *
     * @param untilNanos what the upstream had answered by then ({@link System#nanoTime}) was true
     */
    private record Use(UpstreamEndpoints cluster, long untilNanos) {}

    /**
     * An answer of the upstream's that nobody can pass on yet.
     *
     * @param refused whether it is a refusal by an alarm, and not something that was read
     * @param executor of the thread that it came on
     */
    private record Doubtful(
            RequestContext context, long nanos, boolean refused, Executor executor, Runnable tell, Runnable again) {}

    private final UpstreamEndpoints upstream;
    private final @Nullable UpstreamEndpoints successor;
    private final Thread thread = new Thread(this::run, "garboard-succession");
    private volatile Use use;
    private final Queue<Doubtful> doubtful = new ConcurrentLinkedQueue<>();
    private final Semaphore hurry = new Semaphore(0);

    // Confined to whoever looks.
    private final @Nullable TakeoverObserver observer;
    /** When the last look began that found no fence. */
    private long openNanos;
    /** Whether the upstream has an alarm in earnest. */
    private boolean isAlarmed;

    private String trouble = "";
    private boolean reportedUnknown;

    /** @param successor null if none is expected: then this costs nothing */
    UpstreamSuccession(UpstreamEndpoints upstream, @Nullable UpstreamEndpoints successor) {
        this.upstream = upstream;
        this.successor = successor;
        this.observer =
                successor == null ? null : new TakeoverObserver(probe(upstream), probe(successor), System::nanoTime);
        this.use = new Use(upstream, System.nanoTime());
        thread.setDaemon(true);
    }

    /** Whether answers have to be looked at before they are passed on. */
    boolean mayChange() {
        return successor != null && inUse() == upstream;
    }

    /** The cluster to be asked now. */
    UpstreamEndpoints inUse() {
        return use.cluster;
    }

    /**
     * Returns when it is known which one is in use.
     *
     * @throws IOException if it is not within that time
     */
    void start(long timeoutMillis) throws IOException, InterruptedException {
        UpstreamEndpoints next = successor;
        if (next == null) {
            return;
        }
        long began = System.nanoTime();
        while (!look(next)) {
            if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began) > timeoutMillis) {
                throw new IOException(
                        "cannot tell which cluster is in use, " + upstream + " or " + next + ": " + trouble);
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
        }
        thread.start();
    }

    /**
     * Passes on what a cluster answered just now if that is how things are, at once or when it is certain.
     *
     * @param again asks once more, if another cluster is in use by now
     */
    void ifTrue(RequestContext context, UpstreamEndpoints asked, Runnable tell, Runnable again) {
        Use now = use;
        long nanos = System.nanoTime();
        if (asked == now.cluster && (asked == successor || nanos - now.untilNanos < 0)) {
            tell.run();
        } else {
            doubt(new Doubtful(context, nanos, false, asked.ownLoop(), tell, again));
        }
    }

    /** Passes on that a cluster refuses changes by an alarm, unless that is for the time of a takeover. */
    void ifAlarmed(RequestContext context, UpstreamEndpoints asked, Runnable tell, Runnable again) {
        if (asked == successor) {
            tell.run();
        } else {
            doubt(new Doubtful(context, System.nanoTime(), true, asked.ownLoop(), tell, again));
        }
    }

    private void doubt(Doubtful answer) {
        doubtful.add(answer);
        hurry.release();
        if (inUse() != upstream) {
            // Nobody may look any more.
            settle();
        }
    }

    private void run() {
        UpstreamEndpoints next = successor;
        try {
            while (next != null && inUse() == upstream) {
                lookSafely(next);
                settle();
                // Even if somebody waits: clusters are not to be asked without a pause.
                TimeUnit.MILLISECONDS.sleep(HURRY_MILLIS);
                if (doubtful.isEmpty()) {
                    var unused = hurry.tryAcquire(LOOK_MILLIS - HURRY_MILLIS, TimeUnit.MILLISECONDS);
                }
                hurry.drainPermits();
            }
            // Its host may be gone without a word, and nobody would notice.
            TimeUnit.MILLISECONDS.sleep(GOODBYE_MILLIS);
            upstream.abandonAll("the successor has taken over");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Without this thread, answers would wait for ever. */
    private void lookSafely(UpstreamEndpoints next) throws InterruptedException {
        try {
            var unused = look(next);
        } catch (RuntimeException e) {
            LOG.error("failed to check which cluster is in use", e);
        }
    }

    /** Whether one of both was found to be in use. */
    private boolean look(UpstreamEndpoints next) throws InterruptedException {
        long began = System.nanoTime();
        TakeoverObserver takeover = Objects.requireNonNull(observer);
        TakeoverObserver.Verdict verdict = takeover.check();
        switch (verdict) {
            case UPSTREAM -> {
                openNanos = began;
                isAlarmed = takeover.isAlarmed();
                reportedUnknown = false;
                use = new Use(upstream, began + TimeUnit.MILLISECONDS.toNanos(Takeover.TRUE_MILLIS));
                return true;
            }
            case SUCCESSOR -> {
                use = new Use(next, 0);
                LOG.warn("{} has taken over from {}", next, upstream);
                upstream.endStreams(next + " has taken over");
                return true;
            }
            case PENDING -> {
                if (began - use.untilNanos > 0) {
                    // Nobody had begun to use it then, so what the upstream had answered was true.
                    use = new Use(upstream, began);
                }
            }
            case UNKNOWN -> reportUnknown(next, takeover.isSwitching());
        }
        return false;
    }

    private void reportUnknown(UpstreamEndpoints next, boolean isSwitching) {
        if (!reportedUnknown) {
            reportedUnknown = true;
            LOG.warn(
                    "requests wait: {} {}, and {} does not confirm a takeover. Check both clusters, or restart this proxy"
                            + " without --successor and with the cluster in use as --upstream",
                    upstream,
                    isSwitching ? "may have been replaced" : "is unreachable, fenced or an unused copy",
                    next);
        }
    }

    /** Passes on what is certain by now, or asks again. */
    private void settle() {
        List<Doubtful> stillDoubtful = new ArrayList<>();
        for (Doubtful answer = doubtful.poll(); answer != null; answer = doubtful.poll()) {
            Use now = use;
            if (now.cluster != upstream || answer.context.isEnded()) {
                answer.executor.execute(answer.again);
            } else if (answer.refused && answer.nanos - openNanos < 0) {
                answer.executor.execute(isAlarmed ? answer.tell : answer.again);
            } else if (!answer.refused && answer.nanos - now.untilNanos < 0) {
                answer.executor.execute(answer.tell);
            } else {
                stillDoubtful.add(answer);
            }
        }
        doubtful.addAll(stillDoubtful);
    }

    private TakeoverObserver.Probe probe(UpstreamEndpoints cluster) {
        return new TakeoverObserver.Probe() {
            @Override
            public @Nullable List<AlarmMember> alarms() throws InterruptedException {
                AlarmResponse response = ask(cluster, ALARMS, AlarmRequest.getDefaultInstance());
                return response == null ? null : response.getAlarmsList();
            }

            @Override
            public @Nullable TxnResponse read(TxnRequest request) throws InterruptedException {
                return ask(cluster, MARKS, request);
            }
        };
    }

    /** Null if there is no answer. */
    private <I extends MessageLite, O extends MessageLite> @Nullable O ask(
            UpstreamEndpoints cluster, EtcdMethod<I, O> method, I request) throws InterruptedException {
        int endpoint = cluster.current();
        try {
            return UnaryCall.ask(
                            (opening, listener) -> cluster.call(opening, listener, call -> {}),
                            method,
                            request,
                            ANSWER_MILLIS)
                    .get(ANSWER_MILLIS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            tell(cluster + ": " + (e.getCause() == null ? e : e.getCause().getMessage()));
        } catch (TimeoutException e) {
            tell(cluster + " has not answered for " + ANSWER_MILLIS + " ms");
        }
        if (cluster != upstream || !thread.isAlive()) {
            // Nobody else looks after these members yet.
            cluster.change(endpoint, (endpoint + 1) % cluster.size(), trouble);
        }
        return null;
    }

    private void tell(String now) {
        if (!now.equals(trouble)) {
            trouble = now;
            LOG.warn("failed to check for a takeover: {}", now);
        }
    }

    @Override
    public void close() {
        thread.interrupt();
    }
}

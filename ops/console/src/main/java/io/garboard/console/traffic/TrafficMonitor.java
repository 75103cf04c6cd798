package io.garboard.console.traffic;

import com.google.protobuf.ByteString;
import io.garboard.console.wire.Flow;
import io.garboard.console.wire.SlowRequest;
import io.garboard.console.wire.TrafficResponse;
import io.garboard.core.service.Caller;
import io.garboard.core.service.KubernetesKey;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.KvTarget;
import io.garboard.core.service.RequestContext;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Counts KV requests by client, operation, resource and namespace. It counts only until 30 seconds after the last poll;
 * otherwise a request costs one volatile read. Above 1,000 requests per second, it samples them. All callers get the
 * same result, that of the last completed period. Thread-safe.
 */
public final class TrafficMonitor {

    private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long GIVEN_UP_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    /** The maximum sampling rate, which is enough to identify the busy clients. */
    private static final int SAMPLES_A_SECOND = 1_000;

    private static final int FLOWS_MAX = 10_000;
    private static final int FLOWS_SHOWN = 500;
    private static final int SLOW_SHOWN = 100;

    /** Groups requests by values that are cheap to get. {@code place} is the key up to its last slash. */
    record Kind(String operation, ByteString place, Caller caller) {

        private Flow named(KubernetesPrefixes kubernetes) {
            KubernetesKey key = kubernetes.parseDirectory(place);
            return Flow.newBuilder()
                    .setOperation(operation)
                    .setResource(key.resource())
                    .setNamespace(key.namespace())
                    .setClient(client(caller))
                    .build();
        }
    }

    static final class Sum {
        private final LongAdder requests = new LongAdder();
        private final LongAdder nanos = new LongAdder();
    }

    /** A slow request. Its resource and client names are resolved only when the monitor is polled. */
    private record Slow(long timeMillis, Kind kind, long tookNanos) {

        private SlowRequest named(KubernetesPrefixes kubernetes) {
            Flow flow = kind.named(kubernetes);
            return SlowRequest.newBuilder()
                    .setTimeMillis(timeMillis)
                    .setOperation(flow.getOperation())
                    .setResource(flow.getResource())
                    .setNamespace(flow.getNamespace())
                    .setClient(flow.getClient())
                    .setTookMillis(TimeUnit.NANOSECONDS.toMillis(tookNanos))
                    .build();
        }
    }

    /** The counts of one measurement period, in which one of every {@code oneOf} requests is sampled. */
    record Period(long startNanos, int oneOf, ConcurrentMap<Kind, Sum> sums) {

        private static Period from(long nanos, int oneOf) {
            return new Period(nanos, oneOf, new ConcurrentHashMap<>());
        }

        private long requests() {
            return sums.values().stream().mapToLong(sum -> sum.requests.sum()).sum();
        }
    }

    private final KubernetesPrefixes kubernetes;
    private final InstantSource clock;
    private final LongSupplier nanoClock;
    /** The most recent slow requests, newest first. Guarded by itself. */
    private final Deque<Slow> slow = new ArrayDeque<>();

    /** The period that is being counted; null while no client polls the monitor. */
    private volatile @Nullable Period current;

    private volatile long askedNanos;
    /** Guarded by this. */
    private TrafficResponse last = TrafficResponse.getDefaultInstance();

    public TrafficMonitor(KubernetesPrefixes kubernetes, InstantSource clock, LongSupplier nanoClock) {
        this.kubernetes = kubernetes;
        this.clock = clock;
        this.nanoClock = nanoClock;
    }

    long nanoTime() {
        return nanoClock.getAsLong();
    }

    /** Decides whether to sample the next request. Returns the period to count it in, or null to skip it. */
    @Nullable
    Period wanted() {
        Period period = current;
        return period != null
                        && (period.oneOf == 1 || ThreadLocalRandom.current().nextInt(period.oneOf) == 0)
                ? period
                : null;
    }

    /** Counts a finished request. Runs on the member's loops, so it must be cheap and must not throw. */
    void count(Period period, RequestContext context, KvTarget target, long startedNanos) {
        long now = nanoTime();
        if (now - askedNanos > GIVEN_UP_NANOS) {
            current = null;
            return;
        }
        Kind kind = new Kind(target.operation(), target.directory(), context.caller());
        Sum sum = period.sums.get(kind);
        if (sum == null && period.sums.size() < FLOWS_MAX) {
            sum = period.sums.computeIfAbsent(kind, added -> new Sum());
        }
        if (sum != null) {
            sum.requests.add(period.oneOf);
            sum.nanos.add((now - startedNanos) * period.oneOf);
        }
        if (now - startedNanos > SLOW_NANOS) {
            synchronized (slow) {
                slow.addFirst(new Slow(clock.millis(), kind, now - startedNanos));
                if (slow.size() > SLOW_SHOWN) {
                    slow.removeLast();
                }
            }
        }
    }

    private static String client(Caller caller) {
        if (!caller.name().isEmpty()) {
            return caller.name();
        }
        String address = caller.address();
        int port = address.lastIndexOf(':');
        // The address of a Unix socket is a path, and has no port to strip.
        return port < 0 ? address : address.substring(address.startsWith("/") ? 1 : 0, port);
    }

    /** Returns the traffic of the last completed period. The first call starts the counting, and has no flows. */
    public synchronized TrafficResponse ask() {
        long now = nanoTime();
        askedNanos = now;
        Period counted = current;
        if (counted == null) {
            last = TrafficResponse.getDefaultInstance();
            current = Period.from(now, 1);
        } else if (now - counted.startNanos >= PERIOD_NANOS) {
            long aSecond = counted.requests() * TimeUnit.SECONDS.toNanos(1) / (now - counted.startNanos);
            current = Period.from(now, (int) (1 + aSecond / SAMPLES_A_SECOND));
            last = TrafficResponse.newBuilder()
                    .setPeriodMillis(TimeUnit.NANOSECONDS.toMillis(now - counted.startNanos))
                    .addAllFlows(flows(counted))
                    .build();
        }
        synchronized (slow) {
            return last.toBuilder()
                    .addAllSlow(slow.stream()
                            .map(request -> request.named(kubernetes))
                            .toList())
                    .build();
        }
    }

    private List<Flow> flows(Period period) {
        Map<Flow, Flow.Builder> flows = new HashMap<>();
        period.sums.forEach((kind, sum) -> {
            Flow named = kind.named(kubernetes);
            Flow.Builder flow = flows.computeIfAbsent(named, Flow::toBuilder);
            flow.setRequests(flow.getRequests() + sum.requests.sum())
                    .setTotalMicros(flow.getTotalMicros() + TimeUnit.NANOSECONDS.toMicros(sum.nanos.sum()));
        });
        return flows.values().stream()
                .map(Flow.Builder::build)
                .sorted(Comparator.comparingLong(Flow::getRequests).reversed())
                .limit(FLOWS_SHOWN)
                .toList();
    }
}

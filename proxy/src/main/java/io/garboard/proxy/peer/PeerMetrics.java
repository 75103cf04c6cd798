package io.garboard.proxy.peer;

import io.garboard.proxy.metrics.Durations;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/** The metrics of the peer network, under etcd's names. Thread-safe. */
public final class PeerMetrics {

    /** The limit on peers with their own series, since IDs come from requests. Others are counted under ID 0. */
    private static final int MAX_MEMBERS = 64;

    private static final Duration RTT_FIRST_BUCKET = Duration.ofNanos(100_000);
    private static final int RTT_BUCKETS = 16;

    private final MeterRegistry registry;
    private final String local;
    private final Map<Long, ForMember> members = new ConcurrentHashMap<>();

    /** Creates the metrics. Each peer's meters are added to {@code registry} on first use. */
    public PeerMetrics(MeterRegistry registry, long memberId) {
        this.registry = registry;
        this.local = Long.toHexString(memberId);
    }

    ForMember of(long memberId) {
        ForMember known = members.get(memberId);
        if (known != null) {
            return known;
        }
        long counted = members.size() < MAX_MEMBERS ? memberId : 0;
        return members.computeIfAbsent(counted, ForMember::new);
    }

    /** The metrics for one peer. The series of failures and timings appear with their first event, as in etcd. */
    final class ForMember {
        final LongAdder sentBytes = new LongAdder();
        final LongAdder receivedBytes = new LongAdder();
        private final AtomicInteger active = new AtomicInteger();
        private final LazyCounter disconnections;
        private final LazyCounter sendFailures;
        private final LazyCounter receiveFailures;
        private final SnapshotMetrics snapshotsOut;
        private final SnapshotMetrics snapshotsIn;
        private final Timer.Builder roundTrips;

        private ForMember(long memberId) {
            String remote = Long.toHexString(memberId);
            Tags to = Tags.of("To", remote);
            Tags from = Tags.of("From", remote);
            Tags both = Tags.of("Local", local, "Remote", remote);
            Gauge.builder("etcd_network_active_peers", active, AtomicInteger::get)
                    .tags(both)
                    .description("The current number of active peer connections.")
                    .register(registry);
            bytes("etcd_network_peer_sent_bytes_total", "The total number of bytes sent to peers.", sentBytes, to);
            bytes(
                    "etcd_network_peer_received_bytes_total",
                    "The total number of bytes received from peers.",
                    receivedBytes,
                    from);
            disconnections = new LazyCounter(
                    "etcd_network_disconnected_peers_total", "The total number of disconnected peers.", both);
            sendFailures = new LazyCounter(
                    "etcd_network_peer_sent_failures_total", "The total number of send failures from peers.", to);
            receiveFailures = new LazyCounter(
                    "etcd_network_peer_received_failures_total",
                    "The total number of receive failures from peers.",
                    from);
            snapshotsOut = new SnapshotMetrics(registry, "send", to);
            snapshotsIn = new SnapshotMetrics(registry, "receive", from);
            roundTrips = Timer.builder("etcd_network_peer_round_trip_time_seconds")
                    .tags(to)
                    .description("Round-Trip-Time histogram between peers")
                    .serviceLevelObjectives(doubling(RTT_FIRST_BUCKET, RTT_BUCKETS));
        }

        private void bytes(String name, String help, LongAdder source, Tags tags) {
            FunctionCounter.builder(name, source, LongAdder::doubleValue)
                    .tags(tags)
                    .description(help)
                    .register(registry);
        }

        void activated() {
            active.set(1);
        }

        void deactivated() {
            if (active.getAndSet(0) == 1) {
                disconnections.increment();
            }
        }

        void sendFailed() {
            sendFailures.increment();
        }

        void receiveFailed() {
            receiveFailures.increment();
        }

        /** Records a probe's round-trip time. Probes are rare, so looking up the timer each time is cheap enough. */
        void roundTrip(long nanos) {
            roundTrips.register(registry).record(nanos, TimeUnit.NANOSECONDS);
        }

        SnapshotMetrics.Transfer sendingSnapshot() {
            return snapshotsOut.begin();
        }

        SnapshotMetrics.Transfer receivingSnapshot() {
            SnapshotMetrics.Transfer transfer = snapshotsIn.begin();
            long startedNanos = System.nanoTime();
            return success -> {
                if (success) {
                    Durations.register(Durations.Kind.SNAPSHOT_SAVE, registry)
                            .observeNanos(System.nanoTime() - startedNanos);
                }
                transfer.ended(success);
            };
        }
    }

    /** A counter that is registered on its first increment. */
    private final class LazyCounter {
        private final String name;
        private final String help;
        private final Tags tags;
        private final LongAdder count = new LongAdder();
        private final AtomicBoolean registered = new AtomicBoolean();

        LazyCounter(String name, String help, Tags tags) {
            this.name = name;
            this.help = help;
            this.tags = tags;
        }

        void increment() {
            count.increment();
            if (registered.compareAndSet(false, true)) {
                FunctionCounter.builder(name, count, LongAdder::doubleValue)
                        .tags(tags)
                        .description(help)
                        .register(registry);
            }
        }
    }

    static Duration[] doubling(Duration first, int count) {
        Duration[] buckets = new Duration[count];
        for (int i = 0; i < count; i++) {
            buckets[i] = first.multipliedBy(1L << i);
        }
        return buckets;
    }

    /** The metrics of the snapshots sent to one peer, or received from it, under etcd's names. */
    static final class SnapshotMetrics {

        private static final Duration FIRST_BUCKET = Duration.ofMillis(100);
        private static final int BUCKETS = 10;

        private final MeterRegistry registry;
        private final String verb;
        private final Tags tags;
        private final AtomicInteger inFlight = new AtomicInteger();
        private final LongAdder successes = new LongAdder();
        private final LongAdder failures = new LongAdder();

        /** @param verb "send" or "receive", for the metric names and descriptions */
        SnapshotMetrics(MeterRegistry registry, String verb, Tags tags) {
            this.registry = registry;
            this.verb = verb;
            this.tags = tags;
        }

        /** A snapshot transfer in progress. Call {@link #ended} exactly once. */
        @FunctionalInterface
        interface Transfer {
            void ended(boolean success);
        }

        Transfer begin() {
            inFlight.incrementAndGet();
            Gauge.builder(name("inflights_total"), inFlight, AtomicInteger::get)
                    .tags(tags)
                    .description("Total number of inflight snapshot " + verb + "s")
                    .register(registry);
            long startedNanos = System.nanoTime();
            return success -> {
                inFlight.decrementAndGet();
                if (success) {
                    succeeded(System.nanoTime() - startedNanos);
                } else {
                    failures.increment();
                    count("failures", failures, "Total number of snapshot " + verb + " failures");
                }
            };
        }

        private void succeeded(long nanos) {
            successes.increment();
            count("success", successes, "Total number of successful snapshot " + verb + "s");
            Timer.builder(name("total_duration_seconds"))
                    .tags(tags)
                    .description("Total latency distributions of snapshot " + verb + "s")
                    .serviceLevelObjectives(doubling(FIRST_BUCKET, BUCKETS))
                    .register(registry)
                    .record(nanos, TimeUnit.NANOSECONDS);
        }

        /** Registers a counter as a gauge, since the registry would add a {@code _total} that etcd's name lacks. */
        private void count(String suffix, LongAdder source, String help) {
            Gauge.builder(name(suffix), source, LongAdder::sum)
                    .tags(tags)
                    .description(help)
                    .register(registry);
        }

        private String name(String suffix) {
            return "etcd_network_snapshot_" + verb + "_" + suffix;
        }
    }
}

package io.garboard.proxy.metrics;

import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.metrics.OperationObserver;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** etcd's duration histograms, with etcd's buckets. Thread-safe. */
public final class Durations {

    /** The histograms, under etcd's metric names. Each bucket's bound is twice the previous one. */
    public enum Kind {
        WAL_FSYNC("etcd_disk_wal_fsync_duration_seconds", 1_000, 14, "The latency distribution of WAL fsyncs."),
        WAL_WRITE("etcd_disk_wal_write_duration_seconds", 1_000, 14, "The latency distribution of WAL writes."),
        BACKEND_COMMIT(
                "etcd_disk_backend_commit_duration_seconds",
                1_000,
                14,
                "The latency distributions of commit to the backend."),
        BACKEND_DEFRAG(
                "etcd_disk_backend_defrag_duration_seconds",
                100_000,
                13,
                "The latency distribution of backend defragmentation."),
        BACKEND_SNAPSHOT(
                "etcd_disk_backend_snapshot_duration_seconds", 10_000, 17, "The latency distribution of snapshots."),
        SNAPSHOT_SAVE(
                "etcd_snap_db_save_total_duration_seconds",
                100_000,
                10,
                "Time to receive and store a peer's snapshot."),
        HASH("etcd_mvcc_hash_duration_seconds", 10_000, 15, "The latency distribution of hashing the whole store."),
        HASH_REVISION(
                "etcd_mvcc_hash_rev_duration_seconds",
                10_000,
                15,
                "The latency distribution of hashing the key space by revision.");

        private final String metricName;
        private final long firstBucketMicros;
        private final int buckets;
        private final String help;

        Kind(String metricName, long firstBucketMicros, int buckets, String help) {
            this.metricName = metricName;
            this.firstBucketMicros = firstBucketMicros;
            this.buckets = buckets;
            this.help = help;
        }
    }

    private final AtomicInteger defragmentations = new AtomicInteger();
    private final Map<Kind, DurationObserver> observers = new EnumMap<>(Kind.class);

    private final OperationObserver operations;
    private final WatchSendMetrics watchSends;

    Durations(MeterRegistry registry, Histograms histograms) {
        operations = new OperationMetrics(registry, histograms);
        watchSends = new WatchSendMetrics(histograms);
        for (Kind kind : Kind.values()) {
            observers.put(kind, register(kind, registry));
        }
        Gauge.builder("etcd_disk_defrag_inflight", defragmentations, AtomicInteger::get)
                .description("Whether a defragmentation is running.")
                .register(registry);
    }

    /** Returns the mutable count behind {@code etcd_disk_defrag_inflight}. */
    public AtomicInteger defragmentationsInFlight() {
        return defragmentations;
    }

    /** Returns an observer for the histogram, which is registered if it does not exist yet. */
    public static DurationObserver register(Kind kind, MeterRegistry registry) {
        Timer timer = Timer.builder(kind.metricName)
                .description(kind.help)
                .serviceLevelObjectives(doubling(kind.firstBucketMicros, kind.buckets))
                .register(registry);
        return nanos -> timer.record(nanos, TimeUnit.NANOSECONDS);
    }

    private static Duration[] doubling(long firstMicros, int count) {
        Duration[] buckets = new Duration[count];
        for (int i = 0; i < count; i++) {
            buckets[i] = Duration.ofNanos((firstMicros * 1_000) << i);
        }
        return buckets;
    }

    public DurationObserver observer(Kind kind) {
        return Objects.requireNonNull(observers.get(kind));
    }

    public OperationObserver operations() {
        return operations;
    }

    public WatchSendMetrics watchSends() {
        return watchSends;
    }
}

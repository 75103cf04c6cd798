package io.garboard.proxy.metrics;

import io.garboard.core.service.Member;
import io.garboard.core.service.MemberMetric;
import io.garboard.core.service.MemberMetrics;
import io.garboard.core.service.PrefixUse;
import io.garboard.proxy.Versions;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Registers a member's metrics with etcd's names and types, so some {@code _total} names are gauges. Pass
 * {@link #refresh} to {@link MetricsRegistry#beforeScrape}; that also keeps the weakly referenced sources alive.
 */
public final class MemberMeters {

    private final MeterRegistry registry;
    private final MemberMetrics metrics;
    private final MultiGauge clusterVersion;
    private final MultiGauge knownPeers;
    private final MultiGauge alarms;
    private final MultiGauge refusals;
    private final MultiGauge prefixUsed;
    private final MultiGauge prefixLimits;
    private final Member member;
    private final Supplier<String> agreedVersion;
    /** Failed learner promotions. A gauge, since the registry would append {@code _total} to a counter's name. */
    private final MultiGauge failedPromotions;

    public MemberMeters(MeterRegistry registry, Member member, Versions versions) {
        this.registry = registry;
        this.metrics = member.metrics();
        this.agreedVersion = () -> member.clusterVersion().isEmpty() ? versions.cluster() : member.clusterVersion();
        this.clusterVersion = MultiGauge.builder("etcd_cluster_version")
                .description("The cluster's version.")
                .register(registry);
        this.failedPromotions = MultiGauge.builder("etcd_server_learner_promote_failures")
                .description("Promotions of learners that failed while this member leads.")
                .register(registry);
        this.knownPeers = MultiGauge.builder("etcd_network_known_peers")
                .description("1 for each member of the cluster, 0 for each that was removed.")
                .tag("Local", Long.toHexString(member.header().getMemberId()))
                .register(registry);
        this.member = member;
        this.alarms = MultiGauge.builder("etcd_debugging_server_alarms")
                .description("1 for each raised alarm.")
                .register(registry);
        this.refusals = MultiGauge.builder("garboard_writes_refused")
                .description("1 for each resource or prefix whose writes are refused for lack of space.")
                .register(registry);
        this.prefixUsed = MultiGauge.builder("garboard_prefix_quota_used_bytes")
                .description("Bytes of current keys and values under a prefix with a quota.")
                .register(registry);
        this.prefixLimits = MultiGauge.builder("garboard_prefix_quota_bytes")
                .description("The quota of a prefix.")
                .register(registry);
        bindIdentity(member, versions);
        for (String reason : metrics.leadershipMoves().keySet()) {
            FunctionCounter.builder(
                            "garboard_leadership_moves_total",
                            metrics,
                            m -> m.leadershipMoves().getOrDefault(reason, 0L))
                    .tag("reason", reason)
                    .description("Times this member gave up or took the leadership.")
                    .register(registry);
        }
        for (MemberMetric metric : MemberMetric.values()) {
            if (metrics.counts(metric)) {
                bind(metric);
            }
        }
    }

    /** Updates the metrics whose label sets change. Call before each scrape. Thread-safe. */
    public void refresh() {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        for (String reason : metrics.learnerPromotionsFailed().keySet()) {
            rows.add(MultiGauge.Row.of(
                    Tags.of("Reason", reason),
                    metrics,
                    m -> m.learnerPromotionsFailed().getOrDefault(reason, 0L)));
        }
        failedPromotions.register(rows);
        List<MultiGauge.Row<?>> peers = new ArrayList<>();
        for (long id : metrics.knownPeers().keySet()) {
            peers.add(MultiGauge.Row.of(
                    Tags.of("Remote", Long.toHexString(id)),
                    metrics,
                    m -> m.knownPeers().getOrDefault(id, false) ? 1 : 0));
        }
        knownPeers.register(peers);
        alarms.register(member.alarms().stream()
                .map(alarm -> Tags.of(
                        "server_id",
                        Long.toHexString(alarm.getMemberID()),
                        "alarm_type",
                        alarm.getAlarm().name()))
                .<MultiGauge.Row<?>>map(tags -> MultiGauge.Row.of(tags, () -> 1))
                .toList());
        refreshSpace();
        Tags version = Tags.of("cluster_version", majorMinor(agreedVersion.get()));
        clusterVersion.register(List.of(MultiGauge.Row.of(version, () -> 1)));
    }

    private void refreshSpace() {
        // The label is "resource_namespace" because Prometheus sets "namespace" to that of the member's Pod.
        refusals.register(metrics.refusals().stream()
                .map(refusal -> Tags.of(
                        "cause",
                        refusal.cause().text(),
                        "control_plane",
                        refusal.controlPlane(),
                        "resource",
                        refusal.resource(),
                        "resource_namespace",
                        refusal.namespace()))
                .distinct()
                .<MultiGauge.Row<?>>map(tags -> MultiGauge.Row.of(tags, () -> 1))
                .toList());
        prefixUsed.register(prefixRows(PrefixUse::usedBytes), true);
        prefixLimits.register(prefixRows(PrefixUse::limitBytes), true);
    }

    private List<MultiGauge.Row<?>> prefixRows(ToLongFunction<PrefixUse> figure) {
        return metrics.prefixUse().stream()
                .<MultiGauge.Row<?>>map(
                        use -> MultiGauge.Row.of(Tags.of("prefix", use.prefix()), () -> figure.applyAsLong(use)))
                .toList();
    }

    private void bindIdentity(Member member, Versions versions) {
        label("etcd_server_version", "Which version is running.", "server_version", versions.server());
        label(
                "etcd_server_id",
                "The member's id.",
                "server_id",
                Long.toHexString(member.header().getMemberId()));
    }

    private static String majorMinor(String version) {
        int second = version.indexOf('.', version.indexOf('.') + 1);
        return second < 0 ? version : version.substring(0, second);
    }

    private void label(String name, String help, String key, String value) {
        Gauge.builder(name, () -> 1).tags(key, value).description(help).register(registry);
    }

    private void bind(MemberMetric metric) {
        switch (metric.type()) {
            case GAUGE ->
                Gauge.builder(metric.etcdName(), metrics, m -> m.value(metric))
                        .description(metric.help())
                        .strongReference(true)
                        .register(registry);
            case COUNTER ->
                FunctionCounter.builder(metric.etcdName(), metrics, m -> m.value(metric))
                        .description(metric.help())
                        .register(registry);
        }
    }
}

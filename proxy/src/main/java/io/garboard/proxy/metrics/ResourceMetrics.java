package io.garboard.proxy.metrics;

import io.garboard.core.service.KubernetesKey;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.KvTarget;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** Counts KV requests and their bytes by Kubernetes resource, in a bounded number of series. Thread-safe. */
public final class ResourceMetrics {
    /** The limit on resource labels. Custom resources count separately, so they cannot crowd out built-in ones. */
    static final int RESOURCES_MAX = 100;

    private static final String OTHER = "other";
    private static final Pattern NAME = Pattern.compile("[a-z0-9.-]{1,128}");

    private record Counters(Counter reads, Counter lists, Counter writes, Counter received, Counter sent) {}

    private final MeterRegistry registry;
    private final KubernetesPrefixes kubernetes;
    private final Map<String, Counters> builtIn = new ConcurrentHashMap<>();
    private final Map<String, Counters> custom = new ConcurrentHashMap<>();
    private final Counters other;

    public ResourceMetrics(MeterRegistry registry, KubernetesPrefixes kubernetes) {
        this.registry = registry;
        this.kubernetes = kubernetes.andWellKnown();
        this.other = register(OTHER);
    }

    /** Returns the target's resource and namespace. Non-Kubernetes keys are "other", since metrics are public. */
    public KubernetesKey name(KvTarget target) {
        KubernetesKey key = kubernetes.parseDirectory(target.directory());
        return key.isKubernetes() && !key.resource().isEmpty() ? key : new KubernetesKey("", OTHER, "", "");
    }

    /** Counts a request. Only a successful one can add a resource label, so unauthorized clients create no series. */
    public void count(KvTarget target, long receivedBytes, long sentBytes, boolean succeeded) {
        String resource = name(target).resource();
        Map<String, Counters> group = resource.indexOf('.') < 0 ? builtIn : custom;
        Counters counters = group.get(resource);
        if (counters == null) {
            counters = succeeded ? add(group, resource) : other;
        }
        switch (target.operation()) {
            case "list" -> counters.lists.increment();
            case "put", "delete", "txn-write" -> counters.writes.increment();
            default -> counters.reads.increment();
        }
        counters.received.increment((double) receivedBytes);
        counters.sent.increment((double) sentBytes);
    }

    private synchronized Counters add(Map<String, Counters> group, String resource) {
        return group.size() < RESOURCES_MAX && NAME.matcher(resource).matches()
                ? group.computeIfAbsent(resource, this::register)
                : other;
    }

    private Counters register(String resource) {
        return new Counters(
                requests(resource, "read"),
                requests(resource, "list"),
                requests(resource, "write"),
                bytes(resource, "received"),
                bytes(resource, "sent"));
    }

    private Counter requests(String resource, String operation) {
        return Counter.builder("garboard_resource_requests_total")
                .tags("resource", resource, "operation", operation)
                .description("KV requests by Kubernetes resource.")
                .register(registry);
    }

    private Counter bytes(String resource, String direction) {
        return Counter.builder("garboard_resource_bytes_total")
                .tags("resource", resource, "direction", direction)
                .description("Bytes of KV requests and responses by Kubernetes resource, without watches.")
                .register(registry);
    }
}

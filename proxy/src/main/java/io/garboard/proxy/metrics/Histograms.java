package io.garboard.proxy.metrics;

import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.stream.IntStream;

/** Creates Prometheus histograms for hot paths. Unlike Micrometer's timers, they read no clock per sample. */
record Histograms(PrometheusRegistry registry) {

    /** Registers a histogram whose bucket bounds start at {@code first} and double. */
    Histogram doubling(String name, String help, double first, int buckets, String... labels) {
        return Histogram.builder()
                .name(name)
                .help(help)
                .labelNames(labels)
                .classicOnly()
                .classicUpperBounds(IntStream.range(0, buckets)
                        .mapToDouble(i -> Math.scalb(first, i))
                        .toArray())
                .withoutExemplars()
                .register(registry);
    }
}

package io.garboard.proxy.metrics;

import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.util.stream.IntStream;

/** Histograms for hot paths. Micrometer's timers also track a moving maximum, and read the clock for it at each sample. */
record Histograms(PrometheusRegistry registry) {

    /** Registers one whose buckets double from {@code first} on. */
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

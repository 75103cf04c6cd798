package io.garboard.health;

import java.util.Map;

/** Reads the process's gauges and counters by name. Thread-safe. */
@FunctionalInterface
public interface MetricReader {
    /** Returns the value of each series of the metric, keyed by the series' labels. */
    Map<Map<String, String>, Double> series(String name);

    /** Returns the value of a metric that has a single series, or NaN if the metric does not exist. */
    default double value(String name) {
        return series(name).values().stream().findAny().orElse(Double.NaN);
    }
}

package io.garboard.proxy.metrics;

/** Writes all metrics in Prometheus' text format. Thread-safe. */
@FunctionalInterface
public interface MetricsScrape {

    byte[] scrape();
}

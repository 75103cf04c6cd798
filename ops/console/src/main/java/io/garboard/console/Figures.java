package io.garboard.console;

/** What the process measures, by the names of its metrics. Any thread. */
@FunctionalInterface
public interface Figures {

    /** The value now; NaN if there is no such metric. */
    double of(String metric);
}

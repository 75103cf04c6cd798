package io.garboard.conformance.attack;

import java.util.List;

/**
 * How long requests took.
 *
 * @param p99Millis so long or less for 99 of 100
 * @param errors status and text of each that failed
 */
record Latencies(double p99Millis, List<String> errors) {

    static Latencies of(List<Long> nanos, List<String> errors) {
        List<Long> sorted = nanos.stream().sorted().toList();
        long p99 = sorted.get((int) Math.ceil(sorted.size() * 0.99) - 1);
        return new Latencies(p99 / 1e6, List.copyOf(errors));
    }
}

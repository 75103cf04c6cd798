package io.garboard.bench.report;

import java.util.Arrays;

/** The values that one measured quantity, such as throughput, had in all runs. */
final class Samples {

    private final double[] sorted;

    private Samples(double[] sorted) {
        this.sorted = sorted;
    }

    static Samples of(double... values) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return new Samples(sorted);
    }

    /** Returns the median, or NaN if there are no values. */
    double median() {
        if (sorted.length == 0) {
            return Double.NaN;
        }
        int middle = sorted.length / 2;
        return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
    }

    /** Returns (largest - smallest) / median, or NaN if the median is 0 or there are no values. */
    double spread() {
        double median = median();
        return median == 0 || sorted.length == 0 ? Double.NaN : (sorted[sorted.length - 1] - sorted[0]) / median;
    }

    /** Returns this median divided by the median of {@code other}, or NaN if the divisor is 0. */
    double ratio(Samples other) {
        double theirs = other.median();
        return theirs == 0 ? Double.NaN : median() / theirs;
    }
}

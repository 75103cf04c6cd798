package io.garboard.health;

import java.time.Duration;
import java.util.ArrayDeque;

/** How much a counter that starts at zero has risen within a sliding window. Confined to one thread. */
final class Increase {
    private record Sample(long nanos, double value) {}

    private final long windowNanos;
    private final ArrayDeque<Sample> rises = new ArrayDeque<>();
    private double before;
    private double latest;

    Increase(Duration window) {
        this.windowNanos = window.toNanos();
    }

    /** Records the counter's value (NaN if it does not exist), and returns the increase within the window. */
    double update(long nowNanos, double value) {
        if (value > latest) {
            latest = value;
            rises.add(new Sample(nowNanos, value));
        }
        while (!rises.isEmpty() && nowNanos - rises.getFirst().nanos > windowNanos) {
            before = rises.removeFirst().value;
        }
        return latest - before;
    }
}

package io.garboard.health;

import java.util.function.Consumer;

/** A health check that runs once a second, never concurrently. It must not wait for the disk or the network. */
@FunctionalInterface
public interface Check {
    void run(Consumer<Problem> found);
}

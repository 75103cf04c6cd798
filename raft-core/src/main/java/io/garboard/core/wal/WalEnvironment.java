package io.garboard.core.wal;

import io.garboard.core.metrics.DurationObserver;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/**
 * What the log needs of the world.
 *
 * @param background runs the preparation and deletion of files, one task at a time; to be ended after the log is closed
 * @param random draws what no client can foresee, see {@link Frame}
 * @param forceDurations how long each force took
 * @param writeDurations how long each append took, before its force
 */
public record WalEnvironment(
        Disk disk,
        Executor background,
        RandomGenerator random,
        DurationObserver forceDurations,
        DurationObserver writeDurations) {

    public WalEnvironment(Disk disk, Executor background, RandomGenerator random, DurationObserver forceDurations) {
        this(disk, background, random, forceDurations, DurationObserver.NONE);
    }

    /** For a log that is open for a moment only: everything is done by who calls. */
    public WalEnvironment(Disk disk, RandomGenerator random) {
        this(disk, Runnable::run, random, DurationObserver.NONE);
    }
}

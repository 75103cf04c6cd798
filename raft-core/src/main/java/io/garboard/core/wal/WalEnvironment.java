package io.garboard.core.wal;

import io.garboard.core.metrics.DurationObserver;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;

/**
 * The dependencies of a {@link WriteAheadLog}.
 *
 * @param background preallocates and deletes files, one task at a time; shut it down after the WAL is closed
 * @param random supplies checksum salts, which clients must not be able to predict; see {@link Frame}
 * @param fsyncDurations records the duration of each fsync of appended data
 * @param writeDurations records the duration of each append, excluding its fsync
 */
public record WalEnvironment(
        Disk disk,
        Executor background,
        RandomGenerator random,
        DurationObserver fsyncDurations,
        DurationObserver writeDurations) {

    public WalEnvironment(Disk disk, Executor background, RandomGenerator random, DurationObserver fsyncDurations) {
        this(disk, background, random, fsyncDurations, DurationObserver.NONE);
    }

    /** Creates an environment for a WAL that is open only briefly. All work runs on the caller's thread. */
    public WalEnvironment(Disk disk, RandomGenerator random) {
        this(disk, Runnable::run, random, DurationObserver.NONE);
    }
}

package io.garboard.lifecycle.startup;

import io.garboard.core.datadir.DataDir;
import io.garboard.core.task.ProcessThreads;
import io.garboard.core.wal.WalEnvironment;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * What the simulation replaces, besides the disk, the backends and the backup store.
 *
 * @param nanoClock monotonic
 * @param random for ids, so it must be unpredictable
 * @param background runs a request to the backup store that may outlast its deadline
 */
public record StartEnvironment(
        LongSupplier nanoClock, InstantSource clock, RandomGenerator random, Executor background) {

    public static StartEnvironment system() {
        return new StartEnvironment(
                System::nanoTime, InstantSource.system(), new SecureRandom(), ProcessThreads.shared());
    }

    public WalEnvironment wal(DataDir dir) {
        return new WalEnvironment(dir.disk(), random);
    }
}

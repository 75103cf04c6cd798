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
 * The clocks, random source and executor that a start uses. The simulation replaces them.
 *
 * @param nanoClock a monotonic clock
 * @param random generates ids, so it must be unpredictable
 * @param background runs requests to the backup store, which may outlast the caller's timeout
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

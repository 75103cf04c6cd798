package io.garboard.simulation;

import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;

/** Runs seeds from the command line: {@code bin/simulate --seeds N [--seed S] [--seconds T] [--witness] [--trace]}. */
public final class SimulationMain {

    /** So many runs must have got to everything that is counted. */
    private static final int MANY = 200;

    private SimulationMain() {}

    public static void main(String[] arguments) {
        long first = 1;
        int count = 1;
        int threads = Runtime.getRuntime().availableProcessors();
        long runNanos = 0;
        boolean traced = false;
        boolean witness = false;
        ManagedSeeds managed = null;
        for (int i = 0; i < arguments.length; i++) {
            switch (arguments[i]) {
                case "--seed" -> first = Long.parseLong(arguments[++i]);
                case "--seeds" -> count = Integer.parseInt(arguments[++i]);
                case "--threads" -> threads = Integer.parseInt(arguments[++i]);
                case "--seconds" -> runNanos = TimeUnit.SECONDS.toNanos(Long.parseLong(arguments[++i]));
                case "--trace" -> traced = true;
                case "--witness" -> witness = true;
                case "--self-managed" -> managed = ManagedSeeds.selfManaged();
                case "--operator" -> managed = ManagedSeeds.operator();
                default -> throw new IllegalArgumentException("unknown: " + arguments[i]);
            }
        }
        long start = System.nanoTime();
        if (managed != null) {
            System.exit(run(managed, first, count, threads > 1 && !traced, traced));
        }
        Tally tally = new Tally();
        long nanos = runNanos;
        PrintStream out = traced ? System.out : null;
        LongFunction<Simulation> ofSeed =
                witness ? seed -> Simulation.withWitness(seed, nanos, out) : seed -> new Simulation(seed, nanos, out);
        List<String> failures = Seeds.run(first, count, traced ? 1 : threads, tally, ofSeed);
        failures.forEach(System.out::println);
        System.out.printf(
                "%d seeds from %d on, %d failed, %.1f s%n",
                count, first, failures.size(), (System.nanoTime() - start) / 1e9);
        System.out.println(tally);
        boolean idle = count >= MANY && !tally.isFull();
        if (idle) {
            System.out.println("some of this never happened, so nothing is said about it");
        }
        System.exit(failures.isEmpty() && !idle ? 0 : 1);
    }

    private static int run(ManagedSeeds seeds, long first, int count, boolean parallel, boolean traced) {
        List<String> failures = seeds.run(first, count, parallel, traced);
        failures.forEach(System.out::println);
        System.out.printf("%d seeds from %d on, %d failed%n%s%n", count, first, failures.size(), seeds.counts);
        List<String> missed = count < MANY ? List.of() : seeds.missed(count);
        if (!missed.isEmpty()) {
            System.out.println("this never happened, so nothing is said about it: " + missed);
        }
        return failures.isEmpty() && missed.isEmpty() ? 0 : 1;
    }
}

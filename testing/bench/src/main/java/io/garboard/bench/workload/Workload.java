package io.garboard.bench.workload;

import java.io.IOException;
import java.util.List;

/** One benchmark scenario. */
public interface Workload {

    /** Returns the name used in {@code --workload} and in the reports. */
    String name();

    /** Returns a one-line description for the help text. */
    String summary();

    /** Returns the numbers of concurrent requests to measure with if {@code --in-flight} is not given. */
    List<Integer> defaultInFlight();

    /** Runs the workload, including any preparation and warm-up. Returns the results of its measured parts. */
    List<Figures> run(Session session) throws IOException, InterruptedException;

    /** Returns what the workload does to a store as a whole, or an empty string if it only uses its own keys. */
    default String effectOnStore() {
        return "";
    }

    /** Returns whether the workload adds the user root for a while. */
    default boolean addsUser() {
        return false;
    }

    /** Returns whether the workload restarts the members, which works only if the benchmark has started them. */
    default boolean restarts() {
        return false;
    }
}

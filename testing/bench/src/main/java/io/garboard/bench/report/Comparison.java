package io.garboard.bench.report;

import io.garboard.bench.workload.Figures;
import java.util.List;

/**
 * The runs of one workload, or of one part of it, on one or two servers.
 *
 * @param name the workload's name, or {@code workload/part}
 * @param valueSizeBytes the {@code --value-size} of the runs; some workloads use their own sizes
 * @param members the number of members in each cluster that the benchmark starts
 * @param servers the servers' names, with the server under test first
 * @param runs the runs of each server, in order
 */
public record Comparison(
        String name, int inFlight, int valueSizeBytes, int members, List<String> servers, List<List<Figures>> runs) {

    public Comparison {
        servers = List.copyOf(servers);
        runs = runs.stream().map(List::copyOf).toList();
    }

    public boolean hasOther() {
        return servers.size() > 1;
    }

    /** Returns the values of {@code figure} in all runs of the given server. */
    Samples samples(int server, Figure figure) {
        return Samples.of(runs.get(server).stream().mapToDouble(figure::of).toArray());
    }

    public double median(int server, Figure figure) {
        return samples(server, figure).median();
    }

    /** Returns the first server's median divided by the second's, or NaN if the second is missing or 0. */
    public double ratio(Figure figure) {
        return hasOther() ? samples(0, figure).ratio(samples(1, figure)) : Double.NaN;
    }

    String title() {
        return name + ", " + inFlight + " in flight, " + valueSizeBytes + " B"
                + (members > 1 ? ", " + members + " members" : "");
    }
}

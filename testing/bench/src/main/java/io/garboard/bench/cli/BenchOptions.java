package io.garboard.bench.cli;

import io.garboard.bench.server.ServerKind;
import java.util.List;

/**
 * The benchmark's parsed command line.
 *
 * @param servers the server under test, optionally followed by one to compare with
 * @param workloads the names of the workloads to run; empty for all
 * @param inFlight the numbers of concurrent requests; empty for each workload's defaults
 * @param directory where the servers' data directories are created
 * @param jsonFile the JSON report's path; like the other report paths, empty for no report
 */
record BenchOptions(
        boolean help,
        List<ServerKind> servers,
        List<String> workloads,
        List<Integer> inFlight,
        List<Integer> valueSizesBytes,
        int members,
        boolean tls,
        int runs,
        long warmUpMillis,
        long durationMillis,
        double scale,
        long seed,
        String directory,
        String jsonFile,
        String markdownFile,
        String svgDirectory) {

    BenchOptions {
        servers = List.copyOf(servers);
        workloads = List.copyOf(workloads);
        inFlight = List.copyOf(inFlight);
        valueSizesBytes = List.copyOf(valueSizesBytes);
    }
}

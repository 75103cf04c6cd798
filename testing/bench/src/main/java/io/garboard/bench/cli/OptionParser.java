package io.garboard.bench.cli;

import io.garboard.bench.server.ServerKind;
import io.garboard.bench.workload.Workload;
import io.garboard.bench.workload.Workloads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The benchmark's flags; {@link HelpText} describes them. */
final class OptionParser {
    private static final String COMMA = "\\s*,\\s*";

    @Option(names = {"--help", "-h"})
    boolean help;

    @Option(names = "--tls")
    boolean tls;

    @Option(names = "--server")
    String server = "";

    @Option(names = "--compare")
    String compare = "";

    @Option(names = "--endpoints")
    String endpoints = "";

    @Option(names = "--workload", split = COMMA)
    List<String> workloads = new ArrayList<>();

    @Option(names = "--in-flight", split = COMMA)
    List<Integer> inFlight = new ArrayList<>();

    @Option(names = "--value-size", split = COMMA, defaultValue = "1024")
    List<Integer> valueSizes = new ArrayList<>();

    @Option(names = "--members")
    int members = 1;

    @Option(names = "--backend")
    String backend = "";

    @Option(names = "--jdk")
    String jdk = "";

    @Option(names = "--runs")
    int runs = 3;

    @Option(names = "--warm-up-ms")
    int warmUpMillis = 10_000;

    @Option(names = "--duration-ms")
    int durationMillis = 5_000;

    @Option(names = "--scale")
    double scale = 1;

    @Option(names = "--seed")
    long seed = 1;

    @Option(names = "--dir")
    String directory = ".";

    @Option(names = "--json")
    String json = "";

    @Option(names = "--markdown")
    String markdown = "";

    @Option(names = "--svg")
    String svg = "";

    private OptionParser() {}

    /**
     * Parses a command line.
     *
     * @param launcher the path of Garboard's launcher, which starts the server unless {@code --server} names another
     * @throws IllegalArgumentException with a message for the user
     */
    static BenchOptions parse(List<String> arguments, String launcher) {
        OptionParser parser = new OptionParser();
        try {
            new CommandLine(parser).setExpandAtFiles(false).parseArgs(arguments.toArray(String[]::new));
        } catch (CommandLine.ParameterException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
        return parser.options(launcher);
    }

    private BenchOptions options(String launcher) {
        require(members % 2 == 1 && members <= 7, "--members " + members + " (expected: 1, 3, 5 or 7)");
        require(scale > 0 && scale <= 100, "--scale " + scale + " (expected: a number above 0, 1 for the full size)");
        inFlight.forEach(count -> atLeast(1, "--in-flight", count));
        valueSizes.forEach(size -> atLeast(0, "--value-size", size));
        atLeast(1, "--runs", runs);
        atLeast(0, "--warm-up-ms", warmUpMillis);
        atLeast(1, "--duration-ms", durationMillis);
        return new BenchOptions(
                help,
                servers(launcher),
                workloads(),
                inFlight,
                valueSizes,
                members,
                tls,
                runs,
                warmUpMillis,
                durationMillis,
                scale,
                seed,
                directory,
                json,
                markdown,
                svg);
    }

    private List<ServerKind> servers(String launcher) {
        require(server.isEmpty() || endpoints.isEmpty(), "--server and --endpoints exclude each other");
        String named = server.isEmpty() ? "garboard" : server;
        ServerKind ours = ServerKind.parse(endpoints.isEmpty() ? named : "server=" + endpoints, launcher)
                .with(
                        backend.isEmpty() ? List.of() : List.of("--backend=" + backend),
                        jdk.isEmpty() ? Map.of() : Map.of("GARBOARD_JAVA_HOME", jdk));
        return compare.isEmpty() ? List.of(ours) : List.of(ours, ServerKind.parse(compare, launcher));
    }

    private List<String> workloads() {
        if (workloads.equals(List.of("all"))) {
            return List.of();
        }
        List<String> known = Workloads.all().stream().map(Workload::name).toList();
        for (String name : workloads) {
            require(known.contains(name), "unknown workload " + name + " (expected: " + String.join(", ", known) + ")");
        }
        return workloads;
    }

    private static void atLeast(int smallest, String flag, int value) {
        require(value >= smallest, flag + " " + value + " (expected: a whole number, at least " + smallest + ")");
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}

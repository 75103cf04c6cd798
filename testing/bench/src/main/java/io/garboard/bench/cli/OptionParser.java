package io.garboard.bench.cli;

import io.garboard.bench.server.ServerKind;
import io.garboard.bench.workload.Workload;
import io.garboard.bench.workload.Workloads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The benchmark's flags. */
@Command(
        name = "garboard bench",
        abbreviateSynopsis = true,
        sortOptions = false,
        usageHelpWidth = 120,
        description = {
            "%nStarts servers on fresh data directories, and drives them in turns with the same client. Prints medians"
                    + " over the runs, the spread of the throughput ((largest - smallest) / median), and the ratios of"
                    + " ours to theirs:",
            "  garboard bench --compare etcd=/usr/bin/etcd --runs 5",
            "%nOn a store that is already running, it writes only under /garboard-bench/, and cleans up after each run."
                    + " If that store has others' keys or users, it stops at half of the quota, and skips the workloads"
                    + " that affect the whole store. Named in --workload, those ask for confirmation on the terminal.%n"
        },
        footerHeading = "%nWorkloads, and their requests in flight by default:%n")
final class OptionParser {
    private static final String COMMA = "\\s*,\\s*";

    @Option(
            names = {"--help", "-h"},
            description = "Print this text")
    boolean help;

    @Option(names = "--tls", description = "TLS between client and server, and between members")
    boolean tls;

    @Option(
            names = "--server",
            paramLabel = "NAME=COMMAND",
            description =
                    "The server under test, which gets etcd's flags (default: this Garboard). Also NAME=URL,URL, or garboard, or garboard-encrypted, which encrypts all values. A name that ends in -users, such as garboard-users, turns authentication on")
    String server = "";

    @Option(
            names = "--compare",
            paramLabel = "NAME=COMMAND",
            description = "A second server, in the forms of --server, as in etcd=/usr/bin/etcd")
    String compare = "";

    @Option(
            names = "--endpoints",
            paramLabel = "URL,URL",
            description = "Use members that are already running. Their CPU time is not known")
    String endpoints = "";

    @Option(
            names = "--workload",
            split = COMMA,
            splitSynopsisLabel = ",",
            paramLabel = "NAME",
            description = "Which workloads (default: all)")
    List<String> workloads = new ArrayList<>();

    @Option(
            names = "--in-flight",
            split = COMMA,
            splitSynopsisLabel = ",",
            paramLabel = "N",
            description = "Requests in flight (default: those of each workload)")
    List<Integer> inFlight = new ArrayList<>();

    @Option(
            names = "--value-size",
            split = COMMA,
            splitSynopsisLabel = ",",
            defaultValue = "1024",
            paramLabel = "N",
            description = "Bytes of a value (default: 1024)")
    List<Integer> valueSizes = new ArrayList<>();

    @Option(
            names = "--members",
            paramLabel = "N",
            description = "Members of each server: 1, 3, 5 or 7 (default: 1). Clients are spread over all")
    int members = 1;

    @Option(
            names = "--backend",
            paramLabel = "NAME",
            description = "The backend of the server under test: lmdb, sqlite, or one in GARBOARD_PLUGIN_DIR")
    String backend = "";

    @Option(names = "--jdk", paramLabel = "DIR", description = "The Java of the server, not of the benchmark")
    String jdk = "";

    @Option(names = "--runs", paramLabel = "N", description = "Runs of each server and workload (default: 3)")
    int runs = 3;

    @Option(
            names = "--warm-up-ms",
            paramLabel = "N",
            description = "How long to drive a server before measuring (default: 10000)")
    int warmUpMillis = 10_000;

    @Option(names = "--duration-ms", paramLabel = "N", description = "How long to measure (default: 5000)")
    int durationMillis = 5_000;

    @Option(
            names = "--scale",
            paramLabel = "F",
            description = "Shrinks or grows the numbers of objects, watchers and leases (default: 1)")
    double scale = 1;

    @Option(names = "--seed", paramLabel = "N", description = "The random seed (default: 1)")
    long seed = 1;

    @Option(
            names = "--dir",
            paramLabel = "DIR",
            description = "Where data directories are made: the disk to measure (default: .)")
    String directory = ".";

    @Option(
            names = "--json",
            paramLabel = "FILE",
            description =
                    "Write a list \"results\", each with workload, inFlight, the figures \"ours\" and \"theirs\", and their throughputRatio")
    String json = "";

    @Option(names = "--markdown", paramLabel = "FILE", description = "Write the table")
    String markdown = "";

    @Option(names = "--svg", paramLabel = "DIR", description = "Write throughput.svg, server-cpu.svg and p99.svg")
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

    static String usage() {
        CommandLine command = new CommandLine(new OptionParser());
        command.getCommandSpec()
                .usageMessage()
                .footer(Workloads.all().stream()
                        .map(each -> "  %-18s %s %s".formatted(each.name(), each.summary(), each.defaultInFlight()))
                        // picocli takes each line for a format.
                        .map(line -> line.replace("%", "%%"))
                        .toArray(String[]::new));
        return command.getUsageMessage(CommandLine.Help.Ansi.OFF);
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
        return List.copyOf(workloads);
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

package io.garboard.bench.cli;

import io.garboard.bench.load.WrongResponseException;
import io.garboard.bench.report.Comparison;
import io.garboard.bench.report.Figure;
import io.garboard.bench.report.JsonReport;
import io.garboard.bench.report.MarkdownReport;
import io.garboard.bench.report.SvgReport;
import io.garboard.bench.report.TextReport;
import io.garboard.bench.workload.Workload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The benchmark's entry point. Exits with 0 on success, 1 on a failure, and 2 for an invalid command line. */
public final class BenchMain {

    /** The system property in which the launcher script passes its own path. */
    private static final String LAUNCHER = "garboard.launcher";

    private BenchMain() {}

    public static void main(String[] arguments) throws InterruptedException {
        BenchOptions options;
        try {
            options = OptionParser.parse(List.of(arguments), System.getProperty(LAUNCHER, "bin/garboard"));
        } catch (IllegalArgumentException e) {
            System.err.println("garboard bench: " + e.getMessage() + "\nSee garboard bench --help.");
            System.exit(2);
            return;
        }
        if (options.help()) {
            System.out.print(OptionParser.usage());
            return;
        }
        if (!succeeds(options)) {
            System.exit(1);
        }
    }

    private static boolean succeeds(BenchOptions options) throws InterruptedException {
        Shutdown shutdown = new Shutdown();
        try {
            run(options, shutdown);
            return true;
        } catch (IOException | WrongResponseException e) {
            System.err.println("garboard bench: " + e.getMessage());
            // A failed cleanup says what is left in the store.
            for (Throwable cleanup : e.getSuppressed()) {
                System.err.println("garboard bench: " + cleanup.getMessage());
            }
            return false;
        } finally {
            shutdown.finish();
        }
    }

    private static void run(BenchOptions options, Shutdown shutdown) throws IOException, InterruptedException {
        Benchmark benchmark = new Benchmark(options, System.err, shutdown);
        Map<String, String> environment = Environment.describe(options, benchmark.rehearse());
        List<Workload> workloads = benchmark.choose(Terminal::confirms);
        // Only now, so that Ctrl-C ends a build or a question at once.
        shutdown.install();
        List<Comparison> comparisons = benchmark.run(workloads);
        environment.forEach((name, value) -> System.out.println(name + ": " + value));
        System.out.println();
        System.out.print(TextReport.render(comparisons));
        if (!options.jsonFile().isEmpty()) {
            Files.writeString(Path.of(options.jsonFile()), JsonReport.render(environment, comparisons));
        }
        if (!options.markdownFile().isEmpty()) {
            Files.writeString(Path.of(options.markdownFile()), MarkdownReport.render(comparisons));
        }
        if (!options.svgDirectory().isEmpty()) {
            Path directory = Files.createDirectories(Path.of(options.svgDirectory()));
            svg(directory.resolve("throughput.svg"), Figure.THROUGHPUT, comparisons);
            svg(directory.resolve("server-cpu.svg"), Figure.SERVER_CPU, comparisons);
            svg(directory.resolve("p99.svg"), Figure.P99, comparisons);
        }
    }

    private static void svg(Path file, Figure figure, List<Comparison> comparisons) throws IOException {
        Files.writeString(file, SvgReport.render(figure, comparisons));
    }
}

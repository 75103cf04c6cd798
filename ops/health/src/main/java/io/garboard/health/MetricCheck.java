package io.garboard.health;

import io.garboard.core.service.MetricNames;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

public final class MetricCheck implements Check {
    private static final double NEARLY_FULL = 0.8;
    private static final Duration CERTIFICATE_MIN = Duration.ofDays(14);

    /** Reports {@code problem} while the metric, or its {@code increase} if there is one, exceeds the limit. */
    private record Rule(String metric, @Nullable Increase increase, int limit, Problem problem) {}

    private final List<Rule> rules = List.of(
            gauge(MetricNames.WAL_REPAIRED, 0, ProblemCode.WAL_DAMAGED.of("The WAL was corrupt at startup")),
            gauge(MetricNames.WAL_LACKS_ENTRIES, 0, ProblemCode.WAL_DAMAGED.of("The WAL has lost entries")),
            gauge(MetricNames.DAMAGED_ROWS, 0, ProblemCode.BACKEND_DAMAGED.of("The backend has corrupt rows")),
            gauge(
                    MetricNames.BACKEND_REPLACED,
                    0,
                    ProblemCode.BACKEND_DAMAGED.of("The backend was corrupt, and was set aside to be rebuilt")),
            gauge(
                    MetricNames.UNREADABLE_ROWS,
                    0,
                    ProblemCode.VALUES_UNREADABLE.of("Some encrypted values cannot be decrypted")),
            gauge(
                    MetricNames.EPOCHS_IN_USE,
                    5,
                    ProblemCode.DATA_KEYS_PILE_UP.of("More than five data keys are in use")),
            gauge(
                    MetricNames.BACKUP_UNREADABLE_FILES,
                    0,
                    ProblemCode.BACKUP_UNREADABLE.of("Some backup files need a key that was retired")),
            gauge(
                    MetricNames.KEPT_COPIES,
                    0,
                    ProblemCode.DATA_SET_ASIDE.of("Data was set aside, and takes disk space")),
            gauge(
                    MetricNames.PURGE_STALLED,
                    0,
                    ProblemCode.DATA_SET_ASIDE
                            .of("Replaced plaintext or keys are still on the disk, because their erasure keeps failing")
                            .about("purge")
                            .withNextStep(
                                    "Look for \"cannot delete old WAL segment\" or \"defragmentation aborted\" in the log, and check the disk and its free space. The member keeps trying.")),
            gauge(
                    MetricNames.SLOW_WATCHERS,
                    0,
                    ProblemCode.WATCHERS_LAGGING.of("Watchers do not keep up with the writes")),
            counter(
                    MetricNames.SLOW_READ_INDEXES,
                    Duration.ofMinutes(5),
                    5,
                    ProblemCode.READS_SLOW.of("Reads wait long for the leader")),
            counter(
                    MetricNames.SLOW_APPLIES,
                    Duration.ofMinutes(5),
                    5,
                    ProblemCode.APPLIES_SLOW.of("Writes are applied slowly")),
            counter(
                    MetricNames.BACKUP_FAILED_TESTS,
                    Duration.ofHours(1),
                    0,
                    ProblemCode.BACKUP_DIFFERS.of("A restore test has failed")),
            counter(
                    MetricNames.BACKUP_GAPS,
                    Duration.ofHours(1),
                    0,
                    ProblemCode.BACKUP_GAP.of("Some revisions are in no backup")));

    private final MetricReader metrics;
    private final InstantSource clock;
    private final LongSupplier nanoClock;
    private final Map<List<String>, Path> tlsFiles;

    /** Creates the check. {@code tlsFiles} is keyed by the TLS metrics' labels {@code use} and {@code file}. */
    public MetricCheck(
            MetricReader metrics, InstantSource clock, LongSupplier nanoClock, Map<List<String>, Path> tlsFiles) {
        this.tlsFiles = tlsFiles;
        this.metrics = metrics;
        this.clock = clock;
        this.nanoClock = nanoClock;
    }

    private static Rule gauge(String metric, int limit, Problem problem) {
        return new Rule(metric, null, limit, problem);
    }

    private static Rule counter(String metric, Duration window, int limit, Problem problem) {
        return new Rule(metric, new Increase(window), limit, problem);
    }

    @Override
    public void run(Consumer<Problem> found) {
        for (Rule rule : rules) {
            double value = metrics.value(rule.metric);
            if ((rule.increase == null ? value : rule.increase.update(nanoClock.getAsLong(), value)) > rule.limit) {
                found.accept(rule.problem);
            }
        }
        if (isNearlyFull(MetricNames.QUOTA_USED, MetricNames.QUOTA)) {
            found.accept(ProblemCode.QUOTA_NEARLY_FULL.of("The store uses over 80 % of its quota"));
        }
        if (isNearlyFull(MetricNames.INDEX_HEAP, MetricNames.INDEX_HEAP_LIMIT)) {
            long mebibytes = (long) metrics.value(MetricNames.SUGGESTED_MEMORY_LIMIT) >> 20;
            found.accept(ProblemCode.MEMORY_NEARLY_FULL.of(
                    "Keys and leases nearly fill the heap: they need a memory limit of " + mebibytes + "Mi"));
        }
        raised(MetricNames.TLS_RELOAD_FAILED, "use")
                .forEach(use -> found.accept(ProblemCode.TLS_RELOAD_FAILED
                        .of("The changed " + use + " TLS files cannot be used")
                        .about(use)));
        metrics.series(MetricNames.TLS_EXPIRY)
                .forEach((labels, seconds) -> checkExpiry(labels, Instant.ofEpochSecond(seconds.longValue()), found));
    }

    private boolean isNearlyFull(String used, String limit) {
        return metrics.value(limit) > 0 && metrics.value(used) > NEARLY_FULL * metrics.value(limit);
    }

    private Stream<String> raised(String metric, String label) {
        return metrics.series(metric).entrySet().stream()
                .filter(series -> series.getValue() > 0)
                .map(series -> series.getKey().getOrDefault(label, ""))
                .sorted();
    }

    private void checkExpiry(Map<String, String> labels, Instant expiry, Consumer<Problem> found) {
        Duration left = Duration.between(clock.instant(), expiry);
        if (left.compareTo(CERTIFICATE_MIN) < 0) {
            boolean isCa = "ca".equals(labels.get("file"));
            String file = labels.get("use") + (isCa ? " CA" : " certificate");
            // An expired CA is only a warning, because a bundle may contain an old CA that is no longer used.
            ProblemCode code =
                    left.isNegative() && !isCa ? ProblemCode.CERTIFICATE_EXPIRED : ProblemCode.CERTIFICATE_EXPIRING;
            Path path = tlsFiles.get(List.of(labels.getOrDefault("use", ""), labels.getOrDefault("file", "")));
            found.accept(code.of("The " + file + (path == null ? "" : " in " + path)
                            + (left.isNegative() ? " expired on " : " expires on ") + expiry)
                    .about(file));
        }
    }
}

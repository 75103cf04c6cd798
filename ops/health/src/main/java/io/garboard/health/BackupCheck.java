package io.garboard.health;

import io.garboard.console.wire.MemberHealth;
import io.garboard.core.service.MemberReport;
import io.garboard.core.service.MetricNames;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Reports overdue backups and restore tests, based on the health report of the member that writes the backups. */
public final class BackupCheck implements Check {
    private static final Duration UNSAVED_MAX = Duration.ofMinutes(15);
    private static final Duration UNPROVEN_MAX = Duration.ofDays(2);

    private final MetricReader metrics;
    private final Supplier<Collection<MemberReport>> reports;
    private final Duration unsavedMax;
    private final InstantSource clock;
    private volatile MemberHealth writer = MemberHealth.getDefaultInstance();

    public BackupCheck(
            MetricReader metrics,
            Supplier<Collection<MemberReport>> reports,
            Duration changesEvery,
            InstantSource clock) {
        this.unsavedMax = Collections.max(List.of(UNSAVED_MAX, changesEvery.multipliedBy(2)));
        this.metrics = metrics;
        this.reports = reports;
        this.clock = clock;
    }

    public MemberHealth.Builder own() {
        return MemberHealth.newBuilder()
                .setBackupSavedMillis((long) (metrics.value(MetricNames.BACKUP_SAVED) * 1e3))
                .setBackupSavedRevision((long) metrics.value(MetricNames.BACKUP_SAVED_REVISION))
                .setBackupProvenMillis((long) (metrics.value(MetricNames.BACKUP_PROVEN) * 1e3));
    }

    /** Returns the backup writer's last report, even after that member has stopped reporting. Thread-safe. */
    public MemberHealth writer() {
        return writer;
    }

    @Override
    public void run(Consumer<Problem> found) {
        Collection<MemberReport> all = reports.get();
        MemberHealth known = all.stream()
                .map(PeerCheck::health)
                .filter(health -> health.getBackupSavedMillis() > 0 || health.getLacksBackup())
                .max(Comparator.comparingLong(MemberHealth::getBackupSavedMillis))
                .orElse(EndedBackupsCheck.areOff(all) ? MemberHealth.getDefaultInstance() : writer);
        writer = known;
        // Skip the check while a member has not reported its health: it may be the backup writer.
        if (metrics.series(MetricNames.BACKUP_SAVED).isEmpty()
                || all.stream().anyMatch(report -> report.health().isEmpty())) {
            return;
        }
        long saved = known.getBackupSavedMillis();
        if (isOlder(saved, unsavedMax)) {
            found.accept(ProblemCode.BACKUP_LATE.of(
                    saved == 0
                            ? "No member reports a backup"
                            : "No member reports a backup after " + Instant.ofEpochSecond(saved / 1000)));
        } else if (!metrics.series(MetricNames.BACKUP_PROVEN).isEmpty()
                && isOlder(known.getBackupProvenMillis(), UNPROVEN_MAX)) {
            found.accept(ProblemCode.BACKUP_UNPROVEN.of("No restore test has passed in the last two days"));
        }
    }

    /** Whether the time differs from now by more than {@code max}. A future time counts, since its age is unknown. */
    private boolean isOlder(long millis, Duration max) {
        return Math.abs(clock.millis() - millis) > max.toMillis();
    }
}

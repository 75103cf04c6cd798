package io.garboard.backup;

import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/** Takes the steps of the real backup writer in the caller's thread. */
public final class BackupDriver {

    public static final Duration CHANGES_EVERY = Duration.ofSeconds(10);

    private final BackupTask task;

    public BackupDriver(
            SavedMember member,
            BackupStore store,
            InstantSource clock,
            LongSupplier timelineIds,
            BooleanSupplier mayWrite)
            throws IOException {
        Duration day = Duration.ofDays(1);
        BackupConfig config = new BackupConfig(
                "memory",
                Map.of(),
                Optional.empty(),
                day,
                CHANGES_EVERY,
                Duration.ZERO,
                new Retention(day, day, day, day),
                64,
                "");
        task = new BackupTask(member, store, config, null, clock, timelineIds);
        task.timelines.await(mayWrite);
    }

    public void step() throws IOException, InterruptedException {
        task.timelines.follow();
        task.fulls.step();
        task.capture.step();
        task.upload.step();
    }

    public long savedRevision() {
        return task.savedRevision();
    }

    /** {@code garboard backup supersede} for every other lineage. Returns false if this member has saved nothing. */
    public boolean supersedeOthers(BackupStore store, Instant now) throws IOException {
        String own = task.timeline()
                .filter(timeline -> task.savedRevision() > 0)
                .map(Timeline::id)
                .orElse("");
        Catalog catalog = Catalog.read(store);
        if (catalog.heads().stream().noneMatch(head -> head.timeline().equals(own))) {
            return false;
        }
        for (BackupHistory head : catalog.heads()) {
            if (!head.timeline().equals(own)) {
                TimelineLink.replacing(head, own, now).writeTo(store);
            }
        }
        return true;
    }
}

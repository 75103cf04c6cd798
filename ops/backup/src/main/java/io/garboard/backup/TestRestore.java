package io.garboard.backup;

import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.HashKVResponse;
import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the newest chain when the {@link TestSchedule} says so, and compares it with the member: its HashKV at some revision
 * first, and then, once the store has that revision, the same of what comes out. An outage only puts the test off.
 *
 * <p>Confined to one thread, but for the figures.
 */
public final class TestRestore {

    private static final Logger LOG = LoggerFactory.getLogger(TestRestore.class);

    private static final Duration LOOK_AGAIN = Duration.ofMinutes(10);

    /** An outage can show at the end of a long restore. Repeating that takes a tenth of the time at most. */
    private static final int PAUSE_PER_ATTEMPT = 9;

    /**
     * What came out of a restore.
     *
     * @param keyring what it takes beside the files to read all values, see {@link Restorer#unwrap}; empty if nothing
     */
    public record Restored(int hashKv, ByteString keyring) {}

    /** Restores somewhere aside, and throws away what comes out. */
    public interface Restorer {

        /**
         * Restores.
         *
         * @param compactRevision for the hash, as if compacted there; not before the first file's
         * @return empty if there is no room to restore it in
         * @throws OutageException if that says nothing about the files
         * @throws IOException if it cannot be restored, or its values not be decrypted
         */
        Optional<Restored> restore(RestorePlan plan, long compactRevision) throws IOException;

        /**
         * Unwraps the keyring that came with a backup, and throws that away too.
         *
         * @throws MissingKeyException if that cannot be done any more
         */
        void unwrap(ByteString keyring) throws IOException;
    }

    /** What the member has, to be compared once the store has it too. */
    private record Expected(BackupFile full, HashKVResponse hash) {}

    private final SavedMember member;
    private final ChangeSpool spool;
    private final FullBackup fulls;
    private final BackupStore store;
    private final BackupConfig config;
    private final Restorer restorer;
    private final InstantSource clock;

    private final Interval interval = new Interval();
    private final Interval replacements = new Interval();
    private final TestSchedule schedule;

    private FullBackup.@Nullable Saved seenFull;

    /** Reported until the test is tried again. */
    private @Nullable OutageException outage;

    private final Interval sinceOutage = new Interval();
    private Duration outagePause = Duration.ZERO;

    private @Nullable Expected expected;
    /** Whether the last one differed: then everything has been saved anew since. */
    private boolean differed;

    private volatile long failures;

    TestRestore(
            SavedMember member,
            ChangeSpool spool,
            FullBackup fulls,
            BackupStore store,
            BackupConfig config,
            Restorer restorer,
            InstantSource clock) {
        this.member = member;
        this.spool = spool;
        this.fulls = fulls;
        this.store = store;
        this.config = config;
        this.restorer = restorer;
        this.clock = clock;
        this.schedule = new TestSchedule(member, store, config);
    }

    /** When a backup was last restored and found equal, by whichever member; 1970 if none was. Any thread. */
    Instant provenTime() {
        return schedule.provenTime();
    }

    /** How often what came out was not what the member had, or nothing came out. Any thread. */
    long failures() {
        return failures;
    }

    void step() throws IOException, InterruptedException {
        Instant now = clock.instant();
        Timeline timeline = spool.timeline();
        List<BackupFile> chain = timeline == null ? List.of() : timeline.saved().chain();
        if (timeline == null
                || chain.isEmpty()
                || timeline.hasEnded()
                || !member.service().isChosen(config.member())
                || config.testEvery().isZero()) {
            schedule.forget();
            expected = null;
            outage = null;
            interval.end();
            return;
        }
        Expected awaited = expected;
        if (awaited != null) {
            if (BackupHistory.end(chain).revision() >= awaited.hash().getHashRevision()) {
                attempt(timeline, awaited, now);
            }
            return;
        }
        FullBackup.Saved own = fulls.lastSaved();
        if (!Objects.equals(own, seenFull) || interval.isOver(min(LOOK_AGAIN, config.testEvery()), now)) {
            expected = next(timeline, own, now);
            seenFull = own;
            interval.begin(now);
        }
    }

    private void attempt(Timeline timeline, Expected awaited, Instant now) throws IOException {
        if (outage != null && !sinceOutage.isOver(outagePause, now)) {
            throw outage;
        }
        try {
            compare(timeline, awaited);
            expected = null;
            outage = null;
        } catch (IOException | RuntimeException e) {
            outage = e instanceof OutageException known ? known : new OutageException(e.toString(), e);
            sinceOutage.begin(clock.instant());
            outagePause = Duration.between(now, clock.instant()).multipliedBy(PAUSE_PER_ATTEMPT);
            throw outage;
        }
    }

    private static Duration min(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }

    private BackupHistory list(Timeline timeline, BackupFile... older) throws IOException {
        List<BackupFile> known = Stream.concat(Stream.of(older), timeline.saved().files().stream())
                .toList();
        return RecentBackups.from(store, timeline.id(), known, clock.instant()).history(timeline.id());
    }

    /** Null if there is nothing to be tested now. */
    private @Nullable Expected next(Timeline timeline, FullBackup.@Nullable Saved own, Instant now)
            throws IOException, InterruptedException {
        BackupFile full = list(timeline).lastFull(file -> true).orElse(null);
        if (full == null) {
            fail(timeline, "all backups are missing from the store");
            return null;
        }
        return schedule.isDue(timeline, full, own, spool.gaps(), now) || differed
                ? new Expected(full, member.hashKv())
                : null;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
    private void fail(Timeline timeline, String reason) {
        failures++;
        LOG.error("backup: restore test failed: {}", reason);
        // Not after every failure: a full backup is tested at once, and may not cure the cause.
        if (!differed || replacements.isOver(config.testEvery(), clock.instant())) {
            replacements.begin(clock.instant());
            timeline.saved().requireFull();
        }
        differed = true;
    }

    private void compare(Timeline timeline, Expected wanted) throws IOException {
        long revision = wanted.hash().getHashRevision();
        BackupHistory history =
                list(timeline, wanted.full()).only(file -> !file.isFull() || file.equals(wanted.full()));
        RestorePlan plan;
        Restored restored;
        try {
            plan = new RestoreTarget.AtRevision(revision).plan(history);
            restored =
                    restorer.restore(plan, wanted.hash().getCompactRevision()).orElse(null);
        } catch (OutageException e) {
            throw e;
        } catch (IOException e) {
            // Retention may have deleted it after a later full backup, which is tested next.
            if (list(timeline)
                    .lastFull(full -> full.compareTo(wanted.full()) > 0)
                    .isEmpty()) {
                timeline.saved()
                        .distrust(
                                e instanceof UnreadableBackupException unreadable ? unreadable.file() : wanted.full());
                fail(
                        timeline,
                        "revision " + revision + " cannot be restored from "
                                + wanted.full().name() + ": " + e.getMessage());
            }
            return;
        }
        if (restored == null) {
            LOG.warn("backup: restore test skipped: not enough disk space in the data directory");
        } else if (restored.hashKv() != wanted.hash().getHash()) {
            timeline.saved().distrust(wanted.full());
            fail(
                    timeline,
                    "the data restored from " + wanted.full().name()
                            + " and its change files differs from the member's: revision=" + revision);
        } else {
            differed = false;
            timeline.saved().trust(plan.chain());
            Proof proof = new Proof(
                    clock.instant(),
                    revision,
                    wanted.full().time(),
                    wanted.full().history(),
                    plan.end().timeline(),
                    plan.end().index());
            try (BackupStore.NewFile file = store.create(proof.name())) {
                restored.keyring().writeTo(file);
                file.commit();
            }
            schedule.passed(proof, wanted.full(), spool.gaps());
            LOG.info(
                    "backup: restore test passed: revision={} files={}",
                    revision,
                    plan.chain().size());
        }
    }
}

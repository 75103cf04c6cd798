package io.garboard.backup;

import io.garboard.core.command.BackupTimeline;
import io.garboard.core.service.PendingChanges;
import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Keeps a store up to date from which any revision can be restored, if its member is the one to do so.
 *
 * <p>Six threads, so that nothing waits for what is slow: one follows the leadership ({@link TimelineKeeper}),
 * one reads changes from the member ({@link ChangeCapture}),
 * one brings them into the store ({@link ChangeUpload}), one saves everything now and then ({@link FullBackup}),
 * one checks that the newest files are still readable ({@link StoreProbe}), and
 * one restores it as a test ({@link TestRestore}, {@link KeyCheck}). They share the {@link ChangeSpool}. Clients notice
 * nothing of a store that is slow or down.
 */
public final class BackupTask implements AutoCloseable {

    private final SavedMember member;
    private final BackupStore store;
    private final ChangeSpool spool;
    private final InstantSource clock;
    private final BackupConfig config;
    final TimelineKeeper timelines;
    final Expiry expiry;
    final ChangeCapture capture;
    final ChangeUpload upload;
    final FullBackup fulls;
    final TestRestore tests;
    final KeyCheck keys;
    final StoreProbe probe;
    final SharingCheck sharing;
    private final BackupLoop follows;
    private final BackupLoop captures;
    private final BackupLoop uploads;
    private final List<BackupLoop> loops;

    /**
     * A task, not started yet.
     *
     * @param store closed with this
     */
    public BackupTask(
            SavedMember member,
            BackupStore store,
            BackupConfig config,
            TestRestore.Restorer restorer,
            InstantSource clock)
            throws IOException {
        this(member, store, config, restorer, clock, new SecureRandom()::nextLong);
    }

    BackupTask(
            SavedMember member,
            BackupStore store,
            BackupConfig config,
            TestRestore.Restorer restorer,
            InstantSource clock,
            LongSupplier timelineIds)
            throws IOException {
        this.store = store;
        this.config = config;
        this.member = member;
        this.clock = clock;
        spool = new ChangeSpool(member.changes(), (long) config.waitingMib() << 20);
        capture = new ChangeCapture(member, spool, config.changesEvery(), clock);
        upload = new ChangeUpload(spool, store);
        timelines = new TimelineKeeper(member, spool, store, config, clock, timelineIds);
        expiry = new Expiry(member, store, config, clock, timelines);
        fulls = new FullBackup(member, spool, store, config, clock, timelines, expiry);
        tests = new TestRestore(member, spool, fulls, store, config, restorer, clock);
        keys = new KeyCheck(spool, store, config.testEvery(), restorer, clock);
        probe = new StoreProbe(spool, store, config.changesEvery(), clock);
        sharing = new SharingCheck(store, clock);
        follows = new BackupLoop("timeline", timelines::follow);
        captures = new BackupLoop("read-changes", capture::step);
        uploads = new BackupLoop("save-changes", upload::step);
        BackupLoop fullUploads = new BackupLoop("save-everything", fulls::step);
        loops = List.of(
                follows,
                captures,
                uploads,
                fullUploads,
                new BackupLoop("probe", () -> {
                    if (uploads.isFailing() || fullUploads.isFailing()) {
                        expiry.whileFailing();
                    }
                    if (timeline().isEmpty()) {
                        sharing.step();
                    }
                    probe.step();
                }),
                new BackupLoop("test", () -> {
                    tests.step();
                    keys.step();
                }));
    }

    public void start() {
        start(() -> true);
    }

    /** Changes nothing in the store until {@code mayWrite}. */
    public void start(BooleanSupplier mayWrite) {
        timelines.await(mayWrite);
        loops.forEach(BackupLoop::start);
    }

    /**
     * Saves everything now, and returns when the store has it. Any thread.
     *
     * @throws IOException if this member is not the one that saves, or it fails
     */
    public BackupFile saveNow() throws IOException, InterruptedException {
        try {
            return fulls.request().get();
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            throw new IOException(cause == null ? e.toString() : String.valueOf(cause.getMessage()), cause);
        }
    }

    /** As {@link PendingChanges#save}. A store that is failing is not waited for. */
    public PendingChanges.State save(long revision) {
        if (!member.service().isChosen(config.member())) {
            return PendingChanges.State.NOT_WRITER;
        }
        if (spool.timeline() == null) {
            // A new writer first lists the store.
            return follows.hurry() ? PendingChanges.State.AWAITING_STORE : PendingChanges.State.SETTLED;
        }
        long captured = spool.capturedRevision();
        if (captured == ChangeSpool.NO_POSITION) {
            // The next file is a full backup.
            return PendingChanges.State.SETTLED;
        }
        if (captured < revision) {
            capture.request(revision);
            // Even after a failure, which may only have been a change of leader.
            captures.wake();
            return PendingChanges.State.READING;
        }
        return spool.waitingBytes() > 0 && savedRevision() < revision && uploads.hurry()
                ? PendingChanges.State.AWAITING_STORE
                : PendingChanges.State.SETTLED;
    }

    /** Up to which revision this member has saved; 0 if it has not. Any thread. */
    public long savedRevision() {
        return timeline().map(timeline -> timeline.saved().revision()).orElse(0L);
    }

    /** The name of the full backup that this member's newest chain begins with; empty if another member saves. Any thread. */
    public String savedFull() {
        return timeline()
                .flatMap(timeline -> timeline.saved().chain().stream().findFirst())
                .map(BackupFile::name)
                .orElse("");
    }

    /** Takes the writer's {@link #savedFull}, and returns the one that this member's store was found to lack, if any. Any thread. */
    public Optional<String> lacks(String writersFull) {
        sharing.expect(writersFull);
        return Optional.of(sharing.missing())
                .filter(name -> !name.isEmpty() && timeline().isEmpty());
    }

    Optional<Timeline> timeline() {
        return Optional.ofNullable(spool.timeline());
    }

    /** This cluster's history in the store, at least from its newest tested chain on, whichever member writes it. Any thread. */
    public BackupHistory history() throws IOException, InterruptedException {
        List<BackupTimeline> own = member.service().canMark() ? member.ownTimelines() : List.of();
        Catalog catalog = RecentBackups.list(
                store,
                own,
                config.fullEvery(),
                clock.instant(),
                (history, full) ->
                        config.testEvery().isZero() || history.proofOf(full).isPresent());
        if (!member.service().canMark()) {
            return catalog.of(member.clusterId()).heads().stream().findFirst().orElse(catalog.history(""));
        }
        return catalog.history(own.isEmpty() ? "" : own.get(own.size() - 1).getId());
    }

    /** Up to when everything can be restored, in milliseconds since 1970, as far as this member knows. Any thread. */
    public long savedMillis() {
        return timeline().map(timeline -> millis(timeline.saved().time())).orElse(0L);
    }

    /** When a restored backup was last found equal to the member, in milliseconds since 1970. Any thread. */
    public long provenMillis() {
        return millis(tests.provenTime());
    }

    /** A time in the future says nothing, and would keep an alert from firing. */
    private long millis(Instant time) {
        return ClockOrder.isAhead(time, clock.instant()) ? 0 : time.toEpochMilli();
    }

    /** The error of a step that is being retried; empty if there is none. Any thread. */
    public String error() {
        return loops.stream()
                .map(BackupLoop::error)
                .filter(error -> !error.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** How often something could not be saved at once. Any thread. */
    public long failures() {
        return loops.stream().mapToLong(BackupLoop::failures).sum();
    }

    /** How often a restored backup was not what it should have been. Any thread. */
    public long failedTests() {
        return tests.failures();
    }

    /** How many sampled files that are kept cannot be decrypted any more. Any thread. */
    public int unreadableFiles() {
        return keys.unreadable();
    }

    /** How often changes went missing, because the store was down for too long or lost files. Any thread. */
    public long gaps() {
        return spool.gaps();
    }

    /** How many histories in the store are neither this cluster's nor replaced by it; 0 if another member saves. Any thread. */
    public int otherHistories() {
        return otherLineages().size();
    }

    /** Those histories. Any thread. */
    public List<OtherLineage> otherLineages() {
        return timeline().isPresent() ? timelines.rivals() : List.of();
    }

    /** The timeline of a copy of this cluster that writes to the store too; empty if there is none, or if another member saves. Any thread. */
    public String liveRival() {
        return timeline().isPresent() ? timelines.liveRival() : "";
    }

    /** What waits for the store. Any thread. */
    public long waitingBytes() {
        return spool.waitingBytes();
    }

    @Override
    public void close() throws IOException {
        loops.forEach(BackupLoop::close);
        fulls.close();
        store.close();
    }
}

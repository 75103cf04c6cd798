package io.garboard.backup;

import io.garboard.core.command.EncryptionState;
import io.garboard.encryption.member.RestoredEncryption;
import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Says when a self-test is due: once in each {@code test} interval, whichever member ran the last one. A new full backup is tested at
 * once only after a loss or a change of keys. Confined to one thread, but for {@link #provenTime}.
 */
final class TestSchedule {

    /** A passed test, and the full backup that it began with. */
    private record Proven(Proof proof, BackupFile full) {}

    private final SavedMember member;
    private final BackupStore store;
    private final BackupConfig config;

    private volatile @Nullable Proven proven;
    private @Nullable Timeline loadedFor;

    /** The newest full backup that needs no test of its own. */
    private @Nullable BackupFile covered;

    private long testedGaps;

    TestSchedule(SavedMember member, BackupStore store, BackupConfig config) {
        this.member = member;
        this.store = store;
        this.config = config;
    }

    /** 1970 if there is no proof. Any thread. */
    Instant provenTime() {
        Proven last = proven;
        return last == null ? Instant.EPOCH : last.proof().time();
    }

    /** Another member writes the backups, and may test them. */
    void forget() {
        proven = null;
        loadedFor = null;
    }

    void passed(Proof proof, BackupFile full, long gaps) {
        proven = new Proven(proof, full);
        covered = full;
        testedGaps = gaps;
    }

    /**
     * Whether to test the chain that begins with {@code full}.
     *
     * @param own this member's latest full backup
     * @param gaps how often files or keys have gone missing
     */
    boolean isDue(Timeline timeline, BackupFile full, FullBackup.@Nullable Saved own, long gaps, Instant now)
            throws IOException, InterruptedException {
        if (!timeline.equals(loadedFor)) {
            load(timeline, now);
        }
        Proven last = proven;
        if (last == null
                || ClockOrder.isAhead(last.proof().time(), now)
                || !last.proof().time().plus(config.testEvery()).isAfter(now)) {
            return true;
        }
        if (!full.equals(covered)) {
            if (gaps != testedGaps || !hasSameKeys(last, full, own)) {
                return true;
            }
            covered = full;
        }
        return false;
    }

    private void load(Timeline timeline, Instant now) throws IOException, InterruptedException {
        BackupHistory history = RecentBackups.list(
                        store,
                        member.service().canMark() ? member.ownTimelines() : List.of(),
                        config.fullEvery(),
                        now,
                        (recent, full) -> recent.proofOf(full).isPresent())
                .history(timeline.id())
                // A proof from the future would put off the next test, and its alert.
                .provenBy(now);
        Proven found = history.newestProof()
                .map(proof -> new Proven(proof, history.chainOf(proof).get(0)))
                .orElse(null);
        proven = found;
        covered = found == null ? null : found.full();
        loadedFor = timeline;
    }

    private boolean hasSameKeys(Proven last, BackupFile full, FullBackup.@Nullable Saved own) {
        try {
            return full.keys().equals(last.full().keys())
                    && (!(store instanceof EncryptedStore encrypted)
                            || encrypted
                                    .keyOf(full.name())
                                    .equals(encrypted.keyOf(last.full().name())))
                    && (own == null
                            || !own.file().equals(full)
                            || Objects.equals(
                                    own.neededKeys(),
                                    Evidence.read(
                                            store,
                                            last.full(),
                                            last.proof().name(),
                                            keyring -> RestoredEncryption.neededKeys(
                                                    EncryptionState.parseFrom(keyring)))));
        } catch (IOException e) {
            // The test finds out what is wrong.
            return false;
        }
    }
}

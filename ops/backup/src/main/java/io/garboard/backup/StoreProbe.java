package io.garboard.backup;

import io.garboard.backup.EncryptedStore.FileKey;
import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the newest backup files can still be opened, and that the key service still has their keys. A successful
 * upload proves neither: it may go to an empty mount point, or use a cached data key. Confined to one thread.
 */
final class StoreProbe {

    private static final Logger LOG = LoggerFactory.getLogger(StoreProbe.class);

    private static final int CHANGE_INTERVALS_PER_PROBE = 3;

    /** The most change files that one probe opens. For more, listing the store is cheaper. */
    private static final int FILES_MAX = 16;

    private final ChangeSpool spool;
    private final BackupStore store;
    private final Duration every;
    private final InstantSource clock;
    private final Interval interval = new Interval();

    /** The newest probed file. The next probe opens it again, to detect that the store has been swapped. */
    private @Nullable BackupFile newest;

    private @Nullable BackupFile full;
    private @Nullable FileKey fullKey;

    StoreProbe(ChangeSpool spool, BackupStore store, Duration changesEvery, InstantSource clock) {
        this.spool = spool;
        this.store = store;
        this.every = changesEvery.multipliedBy(CHANGE_INTERVALS_PER_PROBE);
        this.clock = clock;
    }

    void step() throws IOException {
        Timeline timeline = spool.timeline();
        if (timeline == null || !interval.isOver(every, clock.instant())) {
            return;
        }
        SavedChain saved = timeline.saved();
        List<BackupFile> chain = saved.chain();
        if (chain.isEmpty() || saved.isRejected(chain.get(0))) {
            return;
        }
        interval.begin(clock.instant());
        BackupFile probed = newest;
        try {
            Set<FileKey> keys = open(saved, chain);
            if (store instanceof EncryptedStore encrypted) {
                check(encrypted, keys, saved, chain.get(0));
            }
        } catch (IOException e) {
            // Retry the same files, so that the outage is reported until they pass.
            interval.end();
            newest = probed;
            throw e;
        }
    }

    private void check(EncryptedStore encrypted, Set<FileKey> keys, SavedChain saved, BackupFile first)
            throws IOException {
        // Do this before checking the keys, which would keep failing if the previous key service is gone.
        if (fullKey != null && first.equals(full) && encrypted.needsPreviousService(fullKey)) {
            saved.reject(first);
            LOG.info(
                    "backup: the newest chain needs a previous key service. Taking a full backup with the current one");
        }
        try {
            for (FileKey key : keys) {
                encrypted.check(key);
            }
        } catch (MissingKeyException e) {
            encrypted.renewKey();
            saved.markUnreadable(first);
            saved.reject(first);
            spool.countGap();
            LOG.error("backup: {}. Taking a full backup with the current key", e.getMessage());
        }
    }

    /** Opens the newest backup files, and returns their wrapped data keys and that of the full backup. */
    private Set<FileKey> open(SavedChain saved, List<BackupFile> chain) throws OutageException {
        long from = newest == null ? 0 : newest.index();
        List<BackupFile> files =
                chain.stream().filter(file -> file.index() >= from).toList();
        newest = StoredLineage.end(chain);
        if (files.isEmpty() || files.size() > FILES_MAX) {
            saved.auditPending(true);
            files = List.of(newest);
        }
        Set<FileKey> keys = new LinkedHashSet<>();
        try {
            if (!chain.get(0).equals(full)) {
                fullKey = open(chain.get(0));
                full = chain.get(0);
            }
            if (fullKey != null) {
                keys.add(fullKey);
            }
            for (BackupFile file : files) {
                FileKey key = open(file);
                if (key != null) {
                    keys.add(key);
                }
            }
        } catch (OutageException e) {
            throw e;
        } catch (IOException e) {
            // Leave it to TimelineKeeper's audit, which distinguishes a lost file from an outage, and reports both.
            LOG.debug("backup: probe failed: {}", e.toString());
            saved.auditPending(true);
        }
        return keys;
    }

    private @Nullable FileKey open(BackupFile file) throws IOException {
        try {
            if (store instanceof EncryptedStore encrypted) {
                return encrypted.wrappedKey(file.name());
            }
            store.open(file.name()).close();
            return null;
        } catch (IOException e) {
            // The audit only lists the store, so it would find nothing wrong with a listed file.
            if (StoreListing.size(store, file.name()).isPresent()) {
                throw new OutageException(
                        "the store lists backup file " + file.name() + ", but it cannot be opened: "
                                + UnreadableBackupException.reason(e),
                        e);
            }
            throw e;
        }
    }
}

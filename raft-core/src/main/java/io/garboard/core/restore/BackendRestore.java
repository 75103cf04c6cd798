package io.garboard.core.restore;

import com.google.protobuf.ByteString;
import io.garboard.core.apply.MigrationCopy;
import io.garboard.core.backup.ClientSnapshots;
import io.garboard.core.backup.LineageStore;
import io.garboard.core.command.BackupLineage;
import io.garboard.core.command.BackupTimeline;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.EncryptionStore;
import io.garboard.core.mvcc.LoadedKeySpace;
import io.garboard.core.mvcc.RevisionBumps;
import io.garboard.core.quota.QuotaStore;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import io.garboard.core.row.RowDecryptor;
import io.garboard.core.row.RowDecryptor.UnreadableRowException;
import io.garboard.core.storage.BackendLoader;
import io.garboard.core.storage.BackendLoader.BackendFailure;
import io.garboard.core.storage.Tables;
import io.garboard.core.task.ProcessThreads;
import io.garboard.core.task.Worker;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Restores the state at a chosen revision into a backend, from a snapshot and the change files after it.
 *
 * <p>The rows of the {@code key} table are the changes themselves, and are inserted in order. {@link UnversionedRows}
 * chooses the rows of all other tables.
 *
 * <p>Confined to one thread.
 */
public final class BackendRestore {

    static final String SCHEDULED_COMPACTION = "scheduledCompactRev";
    static final String FINISHED_COMPACTION = ClientSnapshots.FINISHED_COMPACTION;

    /** The {@code meta} rows that are not restored, because they describe the old cluster. */
    private static final Set<String> OMITTED_META_KEYS = Set.of(
            "consistent_index",
            "term",
            "confState",
            "storageVersion",
            QuotaStore.ROW_KEY,
            MigrationCopy.ROW_KEY,
            RevisionBumps.DUE_ROW,
            RevisionBumps.HIGHEST_ROW,
            RevisionBumps.SKIPPED_ROW);

    /** A snapshot or change file. It is opened only when needed, since a restore may read thousands. */
    @FunctionalInterface
    public interface Part {

        /** Opens the file. The restore closes it after reading. */
        SavedState open() throws IOException;
    }

    /** Supplies the decryption keys for a restored state. */
    @FunctionalInterface
    public interface Decryption {

        /** Returns a decryptor for the rows written under {@code state}, or throws if the key is not available. */
        RowDecryptor of(EncryptionState state) throws IOException;
    }

    /**
     * Merges the encryption states of several backup files. The newest state alone may not decrypt all rows, because
     * change files omit the rows that re-encryption rewrote in place.
     */
    @FunctionalInterface
    public interface EncryptionMerge {
        /**
         * Returns a state under which the rows of all parts are readable.
         *
         * @param states two or more, oldest first
         * @param revision the last restored revision
         * @throws IOException if there is no such state
         */
        EncryptionState merge(List<EncryptionState> states, long revision) throws IOException;
    }

    /** Encrypts a state that has no keyring, on its way into the backend. */
    public interface Encryption {

        /** Returns the row to store for a row of the {@code key} table. Deletions are not passed. */
        byte[] encrypt(byte[] row) throws IOException;

        /** Returns the encryption state, after the last row. */
        EncryptionState state(long revision);
    }

    private final List<Part> parts;
    private final long toRevision;
    private final EncryptionMerge merge;
    private final List<BackupTimeline> replaced;
    private final List<EncryptionState> encryption = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private long lastRevision;
    private boolean imports;
    private @Nullable Workspace workspace;
    private @Nullable SurvivingRows survivors;
    private @Nullable Encryption newEncryption;

    /** The base snapshot's {@code finishedCompactRev}. The restored member must finish any later compaction. */
    private ByteString finishedCompaction = ByteString.EMPTY;

    private int savedVoters;

    /**
     * Creates a restore that fails if the encryption state differs between the parts.
     *
     * @param parts a snapshot, followed by its change files in order; they may overlap
     * @param toRevision the highest revision to restore; must not be before the snapshot's revision
     */
    public BackendRestore(List<Part> parts, long toRevision) {
        this(parts, toRevision, BackendRestore::refuseMerge, List.of());
    }

    /**
     * Creates a restore that uses {@code merge} if the encryption state differs between the parts.
     *
     * @param replaced further timelines (series of backups) to record as superseded by the restored state
     */
    public BackendRestore(List<Part> parts, long toRevision, EncryptionMerge merge, List<BackupTimeline> replaced) {
        this.parts = List.copyOf(parts);
        this.toRevision = toRevision;
        this.merge = merge;
        this.replaced = List.copyOf(replaced);
    }

    private static EncryptionState refuseMerge(List<EncryptionState> states, long revision) throws IOException {
        throw new IOException("encryption changed " + (states.size() - 1) + " times up to revision " + revision
                + ": use garboard backup restore");
    }

    /** Treats the source as etcd's own database: keeps its alarms, and validates its rows, since it has no hash. */
    BackendRestore importing() {
        imports = true;
        return this;
    }

    BackendRestore encrypting(@Nullable Encryption added) {
        newEncryption = added;
        return this;
    }

    /** Makes the restore skip the rows that the cluster had compacted, and fail before it fills the disk. */
    public BackendRestore compacted(Workspace space, SurvivingRows rows) {
        workspace = space;
        survivors = rows;
        return this;
    }

    /** Returns warnings about where the result may differ from the original. Call after {@link #into}. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    /**
     * Writes the state into an empty backend, omitting the old cluster's members, log position and, unless importing,
     * alarms. Call once.
     *
     * @param leftBytes receives an estimate of the bytes that remain in the current part
     * @return the last restored revision
     * @throws IOException if a page is corrupt; the backend is then unusable
     */
    public long into(StateMachineStorage backend, LongConsumer leftBytes) throws IOException, StorageException {
        Worker commits = ProcessThreads.pool("backend-load", 1);
        BackendLoader loader = new BackendLoader(backend, commits);
        try {
            fill(loader, leftBytes);
            loader.finish();
            return lastRevision;
        } catch (BackendFailure e) {
            throw e.failure();
        } finally {
            loader.abandon();
            commits.close(0);
        }
    }

    /**
     * Hashes a restored state up to {@code revision}, as if it were compacted at {@code compactRevision}. The result
     * equals that of {@link io.garboard.core.service.BackupService#hashKv} on the member that saved the state.
     *
     * @param work a directory for temporary files
     * @throws IOException if a value cannot be decrypted
     */
    public static int hashKv(
            StateMachineStorage backend, long compactRevision, long revision, Decryption decryption, Path work)
            throws IOException, StorageException {
        EncryptionStore encryption = new EncryptionStore();
        try (ReadView view = backend.openReadView()) {
            encryption.load(view);
            RowDecryptor decryptor = decryption.of(encryption.state());
            // LatestRows.of also checks that every row decrypts, including the old rows that the hash skips.
            try (LatestRows latest = LatestRows.of(view, work, decryptor)) {
                return LoadedKeySpace.hash(view, compactRevision, revision, decryptor, latest)
                        .hash();
            }
        } catch (UnreadableRowException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private void fill(BackendLoader loader, LongConsumer leftBytes) throws IOException {
        SavedState whole = null;
        SavedState next = null;
        try {
            for (Part part : parts) {
                next = part.open();
                noteMeta(next);
                if (!putChanges(loader, next, leftBytes)) {
                    break;
                }
                close(whole);
                whole = next;
                next = null;
            }
            if (whole == null) {
                throw new IOException("the base snapshot is newer than revision " + toRevision);
            }
            // An etcd before 3.5.16 compacts away the newest rows if they are tombstones.
            lastRevision = Math.max(lastRevision, KeyHistory.oldestRevision(whole));
            putUnversioned(loader, whole, next == null ? whole : next);
        } finally {
            close(whole);
            close(next);
        }
    }

    private static void close(@Nullable SavedState part) throws IOException {
        if (part != null) {
            part.close();
        }
    }

    /** Copies the part's new key rows up to the target revision. Returns false if it has rows beyond the target. */
    private boolean putChanges(BackendLoader loader, SavedState part, LongConsumer leftBytes) throws IOException {
        long before = lastRevision;
        long[] left = {part.database().sizeBytes()};
        boolean[] isWhole = {true};
        KeyValueRow fields = new KeyValueRow();
        if (imports) {
            part.requireKeys();
        }
        part.database().read(Tables.KEY.name(), (key, value) -> {
            left[0] -= key.length + (long) value.remaining();
            leftBytes.accept(left[0]);
            long revision =
                    imports ? part.revision(fields, key, SavedState.bytes(value.duplicate())) : Revision.mainOf(key);
            if (revision > toRevision) {
                isWhole[0] = false;
            } else if (revision > before) {
                if (survivors == null || survivors.contains(key, value)) {
                    if (workspace != null) {
                        workspace.claim(key.length + (long) value.remaining());
                    }
                    byte[] row = SavedState.bytes(value);
                    loader.put(
                            Tables.KEY,
                            key,
                            newEncryption == null || Revision.isTombstone(key) ? row : newEncryption.encrypt(row));
                }
                lastRevision = revision;
            }
        });
        return isWhole[0];
    }

    /** Returns the number of voters in the cluster that was saved. Call after {@link #into}. */
    public int savedVoters() {
        return savedVoters;
    }

    private void noteMeta(SavedState part) throws IOException {
        EncryptionState state = part.encryption();
        savedVoters = part.voters();
        if (encryption.isEmpty()) {
            finishedCompaction = ByteString.copyFrom(part.meta(FINISHED_COMPACTION));
        }
        if (encryption.isEmpty() || !encryption.getLast().equals(state)) {
            encryption.add(state);
        }
    }

    private void putUnversioned(BackendLoader loader, SavedState before, SavedState after) throws IOException {
        UnversionedRows unversioned = new UnversionedRows(before, after, toRevision);
        unversioned.warning().ifPresent(warnings::add);
        for (Table table : ClientSnapshots.UNVERSIONED_TABLES) {
            if (table.equals(Tables.LEASE)) {
                new RestoredLeases(before, after, toRevision).writeTo(loader);
                continue;
            }
            Map<ByteString, ByteString> rows = unversioned.of(table);
            if (table.equals(Tables.ALARM) && !imports) {
                // The alarms name members of the old cluster. The new members raise their own.
                after.corruptionWarning().ifPresent(warnings::add);
                rows.clear();
            }
            if (table.equals(Tables.META)) {
                BackupLineage lineage =
                        before.lineage().toBuilder().addAllTimelines(replaced).build();
                rows.keySet().removeIf(key -> OMITTED_META_KEYS.contains(key.toStringUtf8()));
                replace(rows, FINISHED_COMPACTION, finishedCompaction);
                replace(rows, EncryptionStore.ROW_KEY, restoredEncryption().toByteString());
                replace(
                        rows,
                        LineageStore.ROW_KEY,
                        LineageStore.restored(lineage).toByteString());
            }
            for (Map.Entry<ByteString, ByteString> row : rows.entrySet()) {
                loader.put(table, row.getKey().toByteArray(), row.getValue().toByteArray());
            }
        }
    }

    private static void replace(Map<ByteString, ByteString> meta, String key, ByteString value) {
        meta.compute(ByteString.copyFromUtf8(key), (_, _) -> value.isEmpty() ? null : value);
    }

    /** Returns the encryption state of the restored data. Call after {@link #into}. */
    public EncryptionState restoredEncryption() throws IOException {
        if (newEncryption != null) {
            return newEncryption.state(lastRevision);
        }
        EncryptionState.Builder state =
                (encryption.size() == 1 ? encryption.get(0) : merge.merge(encryption, lastRevision)).toBuilder();
        if (state.hasReencryption()) {
            // completeIndex refers to the old Raft log. Old data keys could not be retired until the new log reached
            // it.
            state.getReencryptionBuilder().clearCompleteIndex();
        }
        return state.build();
    }
}

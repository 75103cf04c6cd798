package io.garboard.core.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import io.garboard.core.command.BackupLineage;
import io.garboard.core.command.BackupTimeline;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.EncryptionStore;
import io.garboard.core.mvcc.LoadedKeySpace;
import io.garboard.core.quota.QuotaStore;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import io.garboard.core.row.RowDecryptor;
import io.garboard.core.row.RowDecryptor.UnreadableRowException;
import io.garboard.core.storage.EngineLoader;
import io.garboard.core.storage.EngineLoader.EngineFailure;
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
 * Makes one state out of a saved one and the changes after it, up to any revision.
 *
 * <p>Rows of table key are the changes themselves, and are put in one after the other. {@link UnversionedRows}
 * chooses the rows of all other tables.
 *
 * <p>Confined to one thread.
 */
public final class Restore {

    static final String SCHEDULED_COMPACTION = "scheduledCompactRev";
    static final String FINISHED_COMPACTION = "finishedCompactRev";

    /** The tables that are restored as a whole. A new cluster has its own members. */
    static final List<Table> UNVERSIONED_TABLES = Tables.ALL.stream()
            .filter(table ->
                    !List.of(Tables.KEY, Tables.MEMBERS, Tables.MEMBERS_REMOVED).contains(table))
            .toList();

    /** What a new cluster has anew. */
    private static final Set<String> LEFT_OUT =
            Set.of("consistent_index", "term", "confState", "storageVersion", QuotaStore.ROW_KEY);

    /** A saved state, which is opened when its turn comes: there may be thousands. */
    @FunctionalInterface
    public interface Part {

        /** Opens it; it is closed when it has been read. */
        SavedState open() throws IOException;
    }

    /** Finds the keys for the values of a state. */
    @FunctionalInterface
    public interface Decryption {

        /**
         * What gives the state's rows in clear.
         *
         * @throws IOException if there is no key
         */
        RowDecryptor of(EncryptionState state) throws IOException;
    }

    /** Reconciles the parts' encryption states: re-encryption rewrites rows in place, which no later part contains. */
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

    /** Of the first part: the member has to finish any later compaction. */
    private ByteString finishedCompaction = ByteString.EMPTY;

    private int savedVoters;

    /**
     * A restore of these.
     *
     * @param parts the first with all rows, each other with those that came after the one before it; more than once is
     *     no
     *     harm
     * @param toRevision at most up to there; not before the first part's
     */
    public Restore(List<Part> parts, long toRevision) {
        this(parts, toRevision, Restore::refuseMerge, List.of());
    }

    /**
     * The same for parts between which encryption may have changed.
     *
     * @param replaced backup timelines whose place the restored state takes, besides those in its lineage
     */
    public Restore(List<Part> parts, long toRevision, EncryptionMerge merge, List<BackupTimeline> replaced) {
        this.parts = List.copyOf(parts);
        this.toRevision = toRevision;
        this.merge = merge;
        this.replaced = List.copyOf(replaced);
    }

    private static EncryptionState refuseMerge(List<EncryptionState> states, long revision) throws IOException {
        throw new IOException("encryption changed " + (states.size() - 1) + " times up to revision " + revision
                + ": use garboard backup restore");
    }

    /** For etcd's own database, which keeps its alarms, and which no hash vouches for. */
    Restore importing() {
        imports = true;
        return this;
    }

    /** Leaves out the rows that the cluster had compacted, and stops before the disk is full. */
    public Restore compacted(Workspace space, SurvivingRows rows) {
        workspace = space;
        survivors = rows;
        return this;
    }

    /** Where the result may differ from the original. Known once {@link #into} has returned. */
    public List<String> warnings() {
        return List.copyOf(warnings);
    }

    /**
     * Puts the state into an engine that is empty, but for what belongs to the cluster that it was saved from: its
     * members, their alarms and where its log was. To be called once.
     *
     * @param bumpRevisions how many revisions later the new cluster begins, with all history compacted: whoever watches
     *     the
     *     old one then finds out, and reads everything anew. 0: where the old one was
     * @param leftBytes hears how much of a part is still to come, roughly
     * @return the last revision of it
     * @throws IOException if a page is damaged; the engine is of no use then
     */
    public long into(StateMachineStorage engine, long bumpRevisions, LongConsumer leftBytes)
            throws IOException, StorageException {
        Worker commits = ProcessThreads.pool("backend-load", 1);
        EngineLoader loader = new EngineLoader(engine, commits);
        try {
            fill(loader, leftBytes);
            if (bumpRevisions > 0) {
                // The target's own row is gone if it was a deletion that a compaction took.
                bump(loader, (toRevision == Long.MAX_VALUE ? lastRevision : toRevision) + bumpRevisions);
            }
            loader.finish();
            return lastRevision;
        } catch (EngineFailure e) {
            throw e.failure();
        } finally {
            loader.abandon();
            commits.close(0);
        }
    }

    /**
     * The hash of a state that was restored, up to a revision and as if it had been compacted at another: what {@link
     * io.garboard.core.service.BackupService#hashKv} says of the member that it was saved from is the same.
     *
     * @param work a directory for files that are needed meanwhile
     * @throws IOException if a value cannot be decrypted
     */
    public static int hashKv(
            StateMachineStorage engine, long compactRevision, long revision, Decryption decryption, Path work)
            throws IOException, StorageException {
        EncryptionStore encryption = new EncryptionStore();
        try (ReadView view = engine.openReadView()) {
            encryption.load(view);
            RowDecryptor decryptor = decryption.of(encryption.state());
            // The hash skips old rows, some of which clients can still read.
            try (LatestRows latest = LatestRows.of(view, work, decryptor)) {
                return LoadedKeySpace.hash(view, compactRevision, revision, decryptor, latest)
                        .hash();
            }
        } catch (UnreadableRowException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** As etcdutl does: an empty row makes the revision. */
    private static void bump(EngineLoader loader, long revision) throws EngineFailure {
        loader.put(Tables.KEY, Revision.key(revision, 0), new byte[0]);
        loader.put(Tables.META, SCHEDULED_COMPACTION.getBytes(US_ASCII), Revision.key(revision, 0));
    }

    private void fill(EngineLoader loader, LongConsumer leftBytes) throws IOException {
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

    /** Returns whether all of them belong to the state. */
    private boolean putChanges(EngineLoader loader, SavedState part, LongConsumer leftBytes) throws IOException {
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
                    loader.put(Tables.KEY, key, SavedState.bytes(value));
                }
                lastRevision = revision;
            }
        });
        return isWhole[0];
    }

    /** Of the cluster that was saved, once {@link #into} has read it. */
    public int savedVoters() {
        return savedVoters;
    }

    private void noteMeta(SavedState part) throws IOException {
        EncryptionState state = part.encryption();
        savedVoters = part.voters();
        if (encryption.isEmpty()) {
            finishedCompaction = ByteString.copyFrom(part.meta(FINISHED_COMPACTION));
        }
        if (encryption.isEmpty() || !encryption.get(encryption.size() - 1).equals(state)) {
            encryption.add(state);
        }
    }

    private void putUnversioned(EngineLoader loader, SavedState before, SavedState after) throws IOException {
        UnversionedRows unversioned = new UnversionedRows(before, after, toRevision);
        unversioned.warning().ifPresent(warnings::add);
        for (Table table : UNVERSIONED_TABLES) {
            Map<ByteString, ByteString> rows = unversioned.of(table);
            if (table.equals(Tables.ALARM) && !imports) {
                // They name members that are gone. The new ones raise their own.
                after.corruptionWarning().ifPresent(warnings::add);
                rows.clear();
            }
            if (table.equals(Tables.META)) {
                BackupLineage lineage =
                        before.lineage().toBuilder().addAllTimelines(replaced).build();
                rows.keySet().removeIf(key -> LEFT_OUT.contains(key.toStringUtf8()));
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
        meta.compute(ByteString.copyFromUtf8(key), (unused, old) -> value.isEmpty() ? null : value);
    }

    /** The encryption state of the result. Known once {@link #into} has returned. */
    public EncryptionState restoredEncryption() throws IOException {
        EncryptionState.Builder state =
                (encryption.size() == 1 ? encryption.get(0) : merge.merge(encryption, lastRevision)).toBuilder();
        if (state.hasReencryption()) {
            // An index of the old log would delay key retirement until the new log is as long.
            state.getReencryptionBuilder().clearCompleteIndex();
        }
        return state.build();
    }
}

package io.garboard.core.mvcc;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.KeyEntry.RevisionList;
import io.garboard.core.mvcc.ReadTxn.CompactedException;
import io.garboard.core.row.ResponseBuffer;
import io.garboard.core.row.RowDecryptor;
import io.garboard.core.storage.BackendView;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.task.HeapLimit;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.TxnResponse;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The multi-version key space.
 *
 * <h2>Writing</h2>
 * Only the apply loop writes. Between {@link #beginBatch} and {@link #endBatch} it calls {@link #put},
 * {@link #deleteRange}, {@link #txn}, {@link #deleteKeys} and {@link #compact} in log order. Readers see the whole
 * batch at its end. Pending rows are handed to the backend only between batches. That is also when the apply loop calls
 * {@link #compactStep}, at its own pace.
 *
 * <h2>Reading</h2>
 * {@link #range}, {@link #readTxn}, {@link #hashKv}, {@link #history} and the statistics are thread-safe, and do not
 * lock the store. A read at a published revision returns exactly that state, or {@link EtcdError#COMPACTED}.
 *
 * <p>Client errors are returned in a {@link Result}. A {@link StorageException} means that the backend failed. On the
 * apply loop it may leave a command half applied, so the member must then halt.
 */
public final class MvccStore {

    private final BufferedStorage storage;
    private final MvccCounters counters = new MvccCounters();
    private final EntryWork work = new EntryWork();
    private final KeyIndex index;
    private final KeySpaceWriter writer;
    private final TxnExecutor txns;
    private final Compactor compactor;
    private final HashKv hashes;
    private final StoredHistory history;
    private final boolean hasReadAllRows;
    private final AtomicInteger replacements = new AtomicInteger();
    /** The compacted revision as the apply loop sees it; readers see it from the end of the batch on. */
    private long compactedRevision;

    private boolean inBatch;
    private Checkpointer checkpointer;

    /**
     * Opens the key space in {@code storage}. Loads the index from its {@link #storeIndex checkpoint}, or else from
     * every row of the key table, and attaches keys to their leases where those exist.
     */
    public MvccStore(BufferedStorage storage, LeaseRegistry leases) throws StorageException {
        this(storage, leases, HeapLimit.DELETE_EVENTS.value());
    }

    /** @param deletionBytesMax the heap limit for the DELETE events of one apply batch or one past revision */
    public MvccStore(BufferedStorage storage, LeaseRegistry leases, long deletionBytesMax) throws StorageException {
        this.storage = storage;
        LoadedKeySpace loaded;
        try (BackendView view = storage.openBackendView()) {
            loaded = LoadedKeySpace.load(view.view(), leases);
        }
        index = loaded.index();
        hasReadAllRows = !loaded.isFromCheckpoint();
        compactedRevision = loaded.compactedRevision();
        writer = new KeySpaceWriter(storage, index, leases, counters, work, deletionBytesMax, loaded.revision());
        txns = new TxnExecutor(index, writer, work, () -> compactedRevision);
        hashes = new HashKv(storage, index);
        history = new StoredHistory(storage, index, deletionBytesMax);
        compactor = new Compactor(storage, index, hashes, counters);
        compactor.restart(loaded);
        checkpointer = new Checkpointer(index, loaded);
    }

    /**
     * Switches to the contents of another backend, which must be a later state of the same cluster. Reads in progress
     * still see their own revision, unless it has been compacted. Call on the apply loop, between batches, while no
     * thread can open a view of either backend.
     */
    public void replace(LoadedKeySpace loaded) {
        requireBatch(false);
        if (loaded.revision() < writer.revision() || loaded.compactedRevision() < compactedRevision) {
            throw new IllegalStateException("revision " + loaded.revision() + ", compacted at "
                    + loaded.compactedRevision() + ", cannot replace revision " + writer.revision()
                    + ", compacted at " + compactedRevision + ": the two states have diverged");
        }
        writer.restart(loaded.revision());
        compactor.restart(loaded);
        checkpointer = new Checkpointer(index, loaded);
        compactedRevision = loaded.compactedRevision();
        index.replace(loaded.index());
        writer.countUsage(writer.usage().prefixes());
        replacements.incrementAndGet();
    }

    /** Returns the number of times that {@link #replace} has replaced the store's contents. */
    public int replacements() {
        return replacements.get();
    }

    /** Returns whether every row was read and verified when the store was opened. */
    public boolean hasReadAllRows() {
        return hasReadAllRows;
    }

    /**
     * Writes an index checkpoint, so that the next startup need not read every row. Call last at shutdown, after the
     * apply loop has ended. Does nothing if a batch was interrupted or a compaction is in progress.
     *
     * @param backend the backend, which must have committed all writes
     */
    public void storeIndex(StateMachineStorage backend) {
        if (!inBatch && compactor.isIdle()) {
            checkpointer.writeAll(backend, compactor.finishedRevision());
        }
    }

    /**
     * Deletes obsolete stored copies of the index. Also deletes the checkpoint if it covers fewer than {@code rowsMin}
     * rows, so that such a small store is read and verified in full after a crash. Call at startup, before any write.
     */
    public void pruneCheckpoint(StateMachineStorage backend, int rowsMin) {
        if (checkpointer.forgetIfBelow(rowsMin)) {
            LocalRows.delete(backend);
        } else {
            LocalRows.deleteAllButCheckpoint(backend);
        }
    }

    public void beginBatch() {
        requireBatch(false);
        inBatch = true;
    }

    /** Marks the start of a log entry, which resets the per-entry limits on comparing and copying values. */
    public void beginEntry() {
        work.beginEntry();
    }

    /**
     * Puts a key.
     *
     * @param budget limits the response. If it is exceeded, the command still takes effect, and the result is
     *     {@link EtcdError#ANSWER_TOO_LARGE_APPLIED}. This also applies to {@link #deleteRange} and {@link #txn}
     * @return KEY_NOT_FOUND, LEASE_NOT_FOUND, TOO_MANY_REQUESTS (nothing was put) or the response with its header
     */
    public Result<PutResponse> put(PutRequest request, LongFunction<ResponseHeader> headers, ResponseBudget budget)
            throws StorageException {
        requireBatch(true);
        work.beginCommand();
        return failIfOverBudget(writer.put(request, headers, budget), budget);
    }

    /** Deletes a range of keys. The revision does not advance if no key matches. */
    public Result<DeleteRangeResponse> deleteRange(
            DeleteRangeRequest request, LongFunction<ResponseHeader> headers, ResponseBudget budget)
            throws StorageException {
        requireBatch(true);
        return failIfOverBudget(writer.deleteRange(request, headers, budget), budget);
    }

    /**
     * Executes a transaction, as one revision if it writes anything.
     *
     * @return the response, or an error. After KEY_NOT_FOUND, LEASE_NOT_FOUND, COMPACTED, FUTURE_REVISION,
     *     TOO_MUCH_COMPARED, TOO_MANY_REQUESTS or ANSWER_TOO_LARGE_UNCHANGED, nothing was written
     */
    public Result<TxnResponse> txn(TxnRequest request, LongFunction<ResponseHeader> headers, ResponseBudget budget)
            throws StorageException {
        requireBatch(true);
        work.beginCommand();
        counters.txn();
        long before = writer.revision();
        Result<TxnResponse> result = txns.execute(request, headers, budget);
        return budget.isExceeded() && writer.revision() == before
                ? Result.failed(EtcdError.ANSWER_TOO_LARGE_UNCHANGED)
                : failIfOverBudget(result, budget);
    }

    private static <T> Result<T> failIfOverBudget(Result<T> result, ResponseBudget budget) {
        return budget.isExceeded() ? Result.failed(EtcdError.ANSWER_TOO_LARGE_APPLIED) : result;
    }

    /**
     * Replaces a row with another encoding of the same value, as re-encryption does. This creates no revision and no
     * event, so both encodings must decode to the same value for every reader.
     *
     * @param rowKey the row's key, from {@code Revision.key}
     * @param oldSha256 the expected hash of the existing row
     * @return false if the row has been compacted or its hash does not match
     */
    public boolean rewrite(byte[] rowKey, byte[] oldSha256, byte[] row) throws StorageException {
        requireBatch(true);
        checkpointer.invalidate(storage);
        return writer.rewrite(rowKey, oldSha256, row);
    }

    /** Sets the decryptor that rows pass through before they are hashed. Thread-safe. */
    public void plainRows(RowDecryptor plainRows) {
        hashes.plainRows(plainRows);
    }

    /**
     * Deletes the keys of a revoked or expired lease in one revision, and detaches each from the lease.
     *
     * @param keys a sorted copy of the lease's keys, since detaching modifies the registry's own collection
     */
    public void deleteKeys(List<byte[]> keys) {
        requireBatch(true);
        writer.deleteKeys(keys);
    }

    /**
     * Makes the history before {@code revision} unreadable. {@link #compactStep} deletes the rows later.
     *
     * @return COMPACTED, FUTURE_REVISION, or the value that {@link #finishedCompactRevision} reaches once the rows are
     *     deleted
     */
    public Result<Long> compact(long revision) {
        requireBatch(true);
        if (revision <= compactedRevision) {
            return Result.failed(EtcdError.COMPACTED);
        }
        if (revision > writer.revision()) {
            return Result.failed(EtcdError.FUTURE_REVISION);
        }
        compactor.schedule(compactedRevision, revision);
        compactedRevision = revision;
        return Result.of(revision);
    }

    /** Skips to a later revision, and compacts all history before it. See {@link RevisionBumps}. */
    void bump(long revision) throws StorageException {
        requireBatch(true);
        writer.skipTo(revision);
        var _ = compact(revision);
    }

    /** Returns the revision as of the last executed command, even if unpublished. Call on the apply loop. */
    public long appliedRevision() {
        return writer.revision();
    }

    /** Makes the batch visible to readers, and returns its watch events in revision order. */
    public List<RevisionEvents> endBatch() {
        requireBatch(true);
        inBatch = false;
        List<RevisionEvents> changes = writer.endBatch();
        if (!changes.isEmpty()) {
            index.publish(writer.revision());
        }
        if (index.compactedRevision() != compactedRevision) {
            index.compacted(compactedRevision);
        }
        return changes;
    }

    /** Returns whether a requested compaction has not finished deleting its rows. Call on the apply loop. */
    public boolean isCompacting() {
        return !compactor.isIdle();
    }

    /**
     * Runs one step of the pending compaction. Call on the apply loop, between batches.
     *
     * @param rowsMax the most rows to delete; 1000 take one to three milliseconds
     * @return whether another step has work to do immediately. False also while the background scan is still finding
     *     rows, so call again later
     */
    public boolean compactStep(int rowsMax) throws StorageException {
        requireBatch(false);
        if (compactor.isIdle()) {
            return false;
        }
        boolean more = compactor.step(rowsMax);
        index.publish(writer.revision());
        return more;
    }

    /**
     * Writes the next block of an index checkpoint, if one is due. Call on the apply loop, between batches.
     *
     * @param rowsMin the minimum number of new rows for a checkpoint, except to renew one after a compaction
     * @return whether more blocks remain to be written
     */
    public boolean checkpointStep(int rowsMin) {
        requireBatch(false);
        return checkpointer.step(storage, rowsMin, compactor.finishedRevision());
    }

    private void requireBatch(boolean expected) {
        if (inBatch != expected) {
            throw new IllegalStateException(expected ? "no batch was begun" : "a batch is under way");
        }
    }

    /**
     * Executes a range request against a state that is current at some moment during the call.
     *
     * @param buffer if not null, may receive the encoded rows. The full response is then its contents concatenated with
     *     the returned message. After an error or exception, its contents are invalid
     * @param budget limits the part of the response that is built on the heap
     * @return COMPACTED, FUTURE_REVISION, ANSWER_TOO_LARGE or the response with its header
     */
    public Result<RangeResponse> range(
            RangeRequest request,
            LongFunction<ResponseHeader> headers,
            @Nullable ResponseBuffer buffer,
            ResponseBudget budget)
            throws StorageException {
        counters.range();
        while (true) {
            if (buffer != null) {
                buffer.clear();
            }
            try (ReadTxn txn = beginRead(budget)) {
                Result<RangeResponse.Builder> result = txn.range(request, buffer);
                if (budget.isExceeded()) {
                    if (buffer != null) {
                        // The read may be repeated later, on another thread.
                        buffer.clear();
                    }
                    return Result.failed(EtcdError.ANSWER_TOO_LARGE);
                }
                if (result.isOk()) {
                    return Result.of(result.value()
                            .setHeader(headers.apply(txn.revision()))
                            .build());
                }
                if (result.error() != EtcdError.COMPACTED || request.getRevision() > 0) {
                    return result.retyped();
                }
            } catch (CompactedException _) {
                if (request.getRevision() > 0) {
                    return Result.failed(EtcdError.COMPACTED);
                }
            }
            // The revision being read was compacted concurrently, so retry at the current one.
            budget.restart();
        }
    }

    /**
     * Executes a transaction for which {@code KvService.isReadOnly} holds, on any thread.
     *
     * @return COMPACTED, FUTURE_REVISION, TOO_MUCH_COMPARED, ANSWER_TOO_LARGE or the response with its header
     */
    public Result<TxnResponse> readTxn(TxnRequest request, LongFunction<ResponseHeader> headers, ResponseBudget budget)
            throws StorageException {
        counters.txn();
        while (true) {
            try (ReadTxn txn = beginRead(budget)) {
                Result<TxnResponse> result = txn.txn(request, headers);
                return budget.isExceeded() ? Result.failed(EtcdError.ANSWER_TOO_LARGE) : result;
            } catch (CompactedException _) {
                // The revision being read was compacted concurrently, so retry at the current one.
                budget.restart();
            }
        }
    }

    private ReadTxn beginRead(ResponseBudget budget) {
        return new ReadTxn(index.published(), storage.read(), index::compactedRevision, budget);
    }

    /** Whether a read touches few rows, so that an event loop may execute it. */
    public boolean isSmall(RangeRequest request) {
        return ReadTxn.isSmall(request, index.published());
    }

    /**
     * Returns etcd's hash of the key space up to {@code revision} (0 for the current one), or COMPACTED,
     * FUTURE_REVISION or a decryption error. May read every row, so call it on a read thread.
     */
    public Result<KvHash> hashKv(long revision) throws StorageException {
        return hashes.at(revision);
    }

    /**
     * Returns a hash that does not depend on how many compacted rows the member has deleted so far. {@link #hashKv}
     * does not guarantee that while no key is live. Reads every row, so call it on a read thread.
     */
    public Result<KvHash> comparableHash(long revision) throws StorageException {
        return hashes.comparable(revision);
    }

    /** Sets the store size above which compactions compute no hash, which saves a full scan. Thread-safe. */
    public void hashCompactionsUpTo(long storeBytes) {
        compactor.hashedBytesMax = storeBytes;
    }

    /** Returns the hashes computed by the latest compactions, newest first. */
    public List<KvHash> compactionHashes() {
        return hashes.remembered();
    }

    public EventHistory history() {
        return history;
    }

    /** The revision that readers see now. */
    public long currentRevision() {
        return index.published().revision();
    }

    /** The revision below which history is gone; -1 if nothing was ever compacted. */
    public long compactedRevision() {
        return index.compactedRevision();
    }

    /** Returns the revision of the latest finished compaction, or -1. Flush the storage to commit its deletions. */
    public long finishedCompactRevision() {
        return compactor.finishedRevision();
    }

    /** Returns the number of keys at the current revision. */
    public long keys() {
        return index.published().live();
    }

    /** Returns whether the key exists as of the commands executed so far. Call on the apply loop. */
    public boolean existsInAppliedState(ByteString key) {
        KeyEntry entry = index.find(key.toByteArray());
        return entry != null && entry.isLive();
    }

    /** Returns the number of keys in the range at the current revision. */
    public long count(KeyRange range) {
        IndexSnapshot snapshot = index.published();
        return snapshot.count(range, snapshot.revision());
    }

    /** An estimate of the heap that the key index takes. */
    public long indexHeapBytes() {
        return index.heapBytes();
    }

    /** How many stored revisions of the key are after {@code revision}. */
    public int changesSince(ByteString key, long revision) {
        KeyEntry entry = index.published().find(key.toByteArray());
        if (entry == null) {
            return 0;
        }
        long[] list = entry.revisions();
        return RevisionList.count(list) - 1 - RevisionList.find(list, revision);
    }

    /** Visits every key of the range in order, deleted ones included. Reads no row, but takes long on a large store. */
    public void visitUsage(KeyRange range, long sinceRevision, Consumer<KeyUsage> visitor) {
        index.published().walk(range, false, entry -> {
            visitor.accept(KeyUsage.of(entry, sinceRevision));
            return true;
        });
    }

    /** Sets the prefixes for which {@link #liveBytes} is tracked. Call on the apply loop, or before it starts. */
    public void countLiveBytes(List<ByteString> prefixes) {
        if (!prefixes.equals(writer.usage().prefixes())) {
            writer.countUsage(prefixes);
        }
    }

    /** Returns the size of the live keys' latest rows under a prefix passed to {@link #countLiveBytes}. */
    public long liveBytes(ByteString prefix) {
        return writer.usage().bytes(prefix);
    }

    public MvccCounters counters() {
        return counters;
    }
}

package io.garboard.core.mvcc;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.mvcc.KeyEntry.RevisionList;
import io.garboard.core.mvcc.ReadTxn.CompactedException;
import io.garboard.core.row.AnswerBuffer;
import io.garboard.core.row.RowDecryptor;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.EngineView;
import io.garboard.core.storage.LocalRows;
import io.garboard.core.task.HeapShare;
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
 * The apply loop brackets the commands it executes with {@link #beginBatch} and {@link #endBatch}; in between it calls
 * {@link #put}, {@link #deleteRange}, {@link #txn}, {@link #deleteKeys} and {@link #compact} in the order of the log.
 * Readers see the whole batch at its end. A batch never spans a rotation of the storage. Between batches the apply loop
 * calls {@link #compactStep}, as often as it sees fit. None of these methods may be called by anyone else.
 *
 * <h2>Reading</h2>
 * {@link #range}, {@link #readTxn}, {@link #hashKv}, {@link #history} and the figures are for any thread, and take no lock.
 * A reader looks at one published revision, or an older one, and gets exactly that state, or
 * {@link EtcdError#COMPACTED}.
 *
 * <p>Where a method throws {@link StorageException}, the engine failed; what the client did wrong is a {@link Result}. On
 * the apply loop such an exception may come half way through a command, so the member must stop then.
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
     * Opens the key space that {@code storage} holds: takes the index that was {@link #storeIndex stored}, or reads every
     * row of the key table; and attaches keys to those of their leases that exist.
     */
    public MvccStore(BufferedStorage storage, LeaseRegistry leases) throws StorageException {
        this(storage, leases, HeapShare.usableBytes() / 16);
    }

    /** @param deletionBytesMax the heap that the delete events of one batch, or of one revision of history, may take */
    public MvccStore(BufferedStorage storage, LeaseRegistry leases, long deletionBytesMax) throws StorageException {
        this.storage = storage;
        LoadedKeySpace loaded;
        try (EngineView view = storage.openEngineView()) {
            loaded = LoadedKeySpace.load(view.view(), leases);
        }
        index = loaded.index();
        hasReadAllRows = !loaded.wasStored();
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
     * Goes on with what another engine holds, which is a later state of the same history. Readers that looked before see
     * the state they looked at, as far as it has not been compacted. On the apply loop, between batches, while nobody can
     * open a view of either engine.
     */
    public void replace(LoadedKeySpace loaded) {
        requireBatch(false);
        if (loaded.revision() < writer.revision() || loaded.compactedRevision() < compactedRevision) {
            throw new IllegalStateException("revision " + loaded.revision() + ", compacted at "
                    + loaded.compactedRevision() + ", cannot replace revision " + writer.revision()
                    + ", compacted at " + compactedRevision + ": the histories differ");
        }
        writer.restart(loaded.revision());
        compactor.restart(loaded);
        checkpointer = new Checkpointer(index, loaded);
        compactedRevision = loaded.compactedRevision();
        index.replace(loaded.index());
        writer.countUsage(writer.usage().prefixes());
        replacements.incrementAndGet();
    }

    /** How often {@link #replace} has been called. */
    public int replacements() {
        return replacements.get();
    }

    /** Whether every row was read, and found undamaged, when the key space was opened. */
    public boolean hasReadAllRows() {
        return hasReadAllRows;
    }

    /**
     * Writes down what the next start would otherwise find out by reading every row. The last thing that is done, after the
     * apply loop has ended; leaves it where that broke off, or while a compaction is under way.
     *
     * @param engine has all that was written
     */
    public void storeIndex(StateMachineStorage engine) {
        if (!inBatch && compactor.isIdle()) {
            checkpointer.writeAll(engine, compactor.finishedRevision());
        }
    }

    /**
     * At startup, before any write: deletes obsolete copies of the index, and a checkpoint below {@code rowsMin} rows. So few are
     * better read and verified after a crash.
     */
    public void pruneCheckpoint(StateMachineStorage engine, int rowsMin) {
        if (checkpointer.forgetIfBelow(rowsMin)) {
            LocalRows.delete(engine);
        } else {
            LocalRows.deleteAllButCheckpoint(engine);
        }
    }

    /** Starts a batch of commands. */
    public void beginBatch() {
        requireBatch(false);
        inBatch = true;
    }

    /** The commands from now on are another log entry's. */
    public void beginEntry() {
        work.beginEntry();
    }

    /**
     * Puts a key.
     *
     * @param budget of the answer, as for the next two: where it is exceeded, the command is executed all the same, and the
     *     result is ANSWER_TOO_LARGE_APPLIED
     * @return KEY_NOT_FOUND, LEASE_NOT_FOUND, TOO_MANY_REQUESTS (nothing was put) or the response with its header
     */
    public Result<PutResponse> put(PutRequest request, LongFunction<ResponseHeader> headers, AnswerBudget budget)
            throws StorageException {
        requireBatch(true);
        work.beginCommand();
        return whole(writer.put(request, headers, budget), budget);
    }

    /** Deletes; if nothing matches, no revision is used up. */
    public Result<DeleteRangeResponse> deleteRange(
            DeleteRangeRequest request, LongFunction<ResponseHeader> headers, AnswerBudget budget)
            throws StorageException {
        requireBatch(true);
        return whole(writer.deleteRange(request, headers, budget), budget);
    }

    /**
     * Executes a transaction, as one revision if it writes anything.
     *
     * @return KEY_NOT_FOUND, LEASE_NOT_FOUND, COMPACTED, FUTURE_REVISION, TOO_MUCH_COMPARED, TOO_MANY_REQUESTS (nothing of
     *     it was executed) or the response
     */
    public Result<TxnResponse> txn(TxnRequest request, LongFunction<ResponseHeader> headers, AnswerBudget budget)
            throws StorageException {
        requireBatch(true);
        work.beginCommand();
        counters.txn();
        return whole(txns.execute(request, headers, budget), budget);
    }

    private static <T> Result<T> whole(Result<T> result, AnswerBudget budget) {
        return budget.isExceeded() ? Result.failed(EtcdError.ANSWER_TOO_LARGE_APPLIED) : result;
    }

    /**
     * Replaces a row by one with another form of the same value. No revision, no event, nothing in the index changes, so
     * every reader must make the same of both.
     *
     * @param rowKey as {@code Revision.key} has it
     * @param oldSha256 of the row that is to be replaced
     * @return whether it was: not if it has been compacted, or is another one
     */
    public boolean rewrite(byte[] rowKey, byte[] oldSha256, byte[] row) throws StorageException {
        requireBatch(true);
        checkpointer.invalidate(storage);
        return writer.rewrite(rowKey, oldSha256, row);
    }

    /** What hashes of the key space hash in place of the stored rows, from now on. Any thread. */
    public void plainRows(RowDecryptor plainRows) {
        hashes.plainRows(plainRows);
    }

    /**
     * Deletes the keys of a lease that ends, in one revision; the registry is told to detach each.
     *
     * @param keys sorted; not the registry's own collection, which changes meanwhile
     */
    public void deleteKeys(List<byte[]> keys) {
        requireBatch(true);
        writer.deleteKeys(keys);
    }

    /**
     * Makes the history before {@code revision} unreadable. Its rows are deleted by {@link #compactStep}.
     *
     * @return COMPACTED, FUTURE_REVISION, or the revision up to which {@link #finishedCompactRevision} must rise until the
     *     rows are gone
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

    /** The revision as of the commands executed so far, for the apply loop; readers may not see it yet. */
    public long appliedRevision() {
        return writer.revision();
    }

    /**
     * Ends the batch: readers see it from now on.
     *
     * @return what it changed, ascending, for the watchers
     */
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

    /** Whether a compaction has been asked for whose rows are not all deleted yet. On the apply loop. */
    public boolean isCompacting() {
        return !compactor.isIdle();
    }

    /**
     * Takes compaction further by one step. Between batches, on the apply loop.
     *
     * @param rowsMax how many rows to delete at most; 1000 take one to three milliseconds
     * @return whether another step would find work right now; false also while rows are being looked for in the
     *     background, so call again later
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
     * Takes a checkpoint of the key index further by one step, if one is due. Between batches, on the apply loop.
     *
     * @param rowsMin how many new rows are worth a checkpoint
     * @return whether one is under way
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
     * Reads, at the revision that is current at some moment during the call.
     *
     * @param buffer gets the rows, if there is one: what it holds and the response, one behind the other, are the answer.
     *     After a failure, of either kind, what it holds is void
     * @param budget of what is put together on the heap
     * @return COMPACTED, FUTURE_REVISION, ANSWER_TOO_LARGE or the response with its header
     */
    public Result<RangeResponse> range(
            RangeRequest request,
            LongFunction<ResponseHeader> headers,
            @Nullable AnswerBuffer buffer,
            AnswerBudget budget)
            throws StorageException {
        counters.range();
        while (true) {
            if (buffer != null) {
                buffer.clear();
            }
            try (ReadTxn txn = beginRead(budget)) {
                Result<RangeResponse.Builder> result = txn.range(request, buffer);
                if (budget.isExceeded()) {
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
            } catch (CompactedException e) {
                if (request.getRevision() > 0) {
                    return Result.failed(EtcdError.COMPACTED);
                }
            }
            // The state that was current at the start has been compacted since: there is a newer one.
            budget.restart();
        }
    }

    /**
     * Executes a transaction for which {@code KvService.isReadOnly} holds, on any thread.
     *
     * @return COMPACTED, FUTURE_REVISION, TOO_MUCH_COMPARED, ANSWER_TOO_LARGE or the response with its header
     */
    public Result<TxnResponse> readTxn(TxnRequest request, LongFunction<ResponseHeader> headers, AnswerBudget budget)
            throws StorageException {
        counters.txn();
        while (true) {
            try (ReadTxn txn = beginRead(budget)) {
                Result<TxnResponse> result = txn.txn(request, headers);
                return budget.isExceeded() ? Result.failed(EtcdError.ANSWER_TOO_LARGE) : result;
            } catch (CompactedException e) {
                // As above.
                budget.restart();
            }
        }
    }

    private ReadTxn beginRead(AnswerBudget budget) {
        return new ReadTxn(index.published(), storage.read(), index::compactedRevision, budget);
    }

    /** Whether a read touches few rows, so that an event loop may execute it. */
    public boolean isSmall(RangeRequest request) {
        return ReadTxn.isSmall(request, index.published());
    }

    /**
     * etcd's hash of the key space up to {@code revision} (0: the current one). Reads every row: for a read thread.
     *
     * @return COMPACTED, FUTURE_REVISION or the hash
     */
    public Result<KvHash> hashKv(long revision) throws StorageException {
        return hashes.at(revision);
    }

    /**
     * A hash of the same that is equal on members with equal data, whatever their compactions have deleted by now; etcd's is
     * not while no key is alive. Also for a read thread.
     */
    public Result<KvHash> comparableHash(long revision) throws StorageException {
        return hashes.comparable(revision);
    }

    /** Compactions of a larger store take no hash, and read only the rows that they remove. Any thread. */
    public void hashCompactionsUpTo(long storeBytes) {
        compactor.hashedBytesMax = storeBytes;
    }

    /** The hashes that the latest compactions took on their way, newest first. */
    public List<KvHash> compactionHashes() {
        return hashes.remembered();
    }

    /** Past changes, for watchers. */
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

    /** The newest compaction whose rows have all been deleted (flush the storage to have that committed); -1 if none. */
    public long finishedCompactRevision() {
        return compactor.finishedRevision();
    }

    /** Keys alive now. */
    public long keys() {
        return index.published().live();
    }

    /** Whether the key exists as of the commands executed so far. On the apply loop. */
    public boolean isApplied(ByteString key) {
        KeyEntry entry = index.find(key.toByteArray());
        return entry != null && entry.isLive();
    }

    /** How many keys of the range are alive now. */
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

    /** Keeps {@link #liveBytes} for these prefixes from now on. On the apply loop, or before it runs. */
    public void countLiveBytes(List<ByteString> prefixes) {
        if (!prefixes.equals(writer.usage().prefixes())) {
            writer.countUsage(prefixes);
        }
    }

    /** The bytes of the current rows under a counted prefix. */
    public long liveBytes(ByteString prefix) {
        return writer.usage().bytes(prefix);
    }

    public MvccCounters counters() {
        return counters;
    }
}

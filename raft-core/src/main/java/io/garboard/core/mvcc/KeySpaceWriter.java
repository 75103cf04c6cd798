package io.garboard.core.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.core.error.EtcdError;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import io.garboard.core.storage.BufferedStorage;
import io.garboard.core.storage.RowReader;
import io.garboard.core.storage.Tables;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.wire.DeleteRangeResponse;
import io.garboard.etcd.wire.PutResponse;
import io.garboard.spi.storage.StorageException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Puts and deletes keys: updates the index, rows and leases, and collects watch events. Confined to the apply loop.
 *
 * <p>All changes between two calls of {@link #endTxn} share one main revision; their sub-revisions count from 0.
 *
 * <p>Source: etcd's {@code server/storage/mvcc/kvstore_txn.go}.
 */
final class KeySpaceWriter {

    private final BufferedStorage storage;
    private final KeyIndex index;
    private final LeaseRegistry leases;
    private final MvccCounters counters;
    private final EntryWork work;
    private final long deletionBytesMax;

    private volatile PrefixUsage usage;
    private long revision;
    /** The number of changes in the current transaction. */
    private int subs;
    /** The heap size of the batch's DELETE events. Those beyond {@link #deletionBytesMax} are not kept in memory. */
    private long deletionBytes;

    private List<Event> events = new ArrayList<>(1);
    private List<RevisionEvents> changes = new ArrayList<>();
    /** Opened on demand, and shared by all commands of an apply batch. */
    private @Nullable RowReader reader;

    KeySpaceWriter(
            BufferedStorage storage,
            KeyIndex index,
            LeaseRegistry leases,
            MvccCounters counters,
            EntryWork work,
            long deletionBytesMax,
            long revision) {
        this.storage = storage;
        this.index = index;
        this.leases = leases;
        this.counters = counters;
        this.work = work;
        this.deletionBytesMax = deletionBytesMax;
        this.revision = revision;
        this.usage = new PrefixUsage(List.of(), index.published());
    }

    /** Resets the current revision after the store's contents were replaced. Call between batches. */
    void restart(long newRevision) {
        revision = newRevision;
    }

    PrefixUsage usage() {
        return usage;
    }

    void countUsage(List<ByteString> prefixes) {
        usage = new PrefixUsage(prefixes, index.current(revision));
    }

    /** Returns the revision as of the last completed transaction. */
    long revision() {
        return revision;
    }

    /** Returns the revision that the current transaction reads at, which advances by one with its first write. */
    long visibleRevision() {
        return subs == 0 ? revision : revision + 1;
    }

    Result<PutResponse> put(PutRequest request, LongFunction<ResponseHeader> headers, ResponseBudget budget)
            throws StorageException {
        if (request.getLease() != 0 && !leases.exists(request.getLease())) {
            return Result.failed(EtcdError.LEASE_NOT_FOUND);
        }
        byte[] key = request.getKey().toByteArray();
        KeyEntry found = index.find(key);
        if (needsPrevious(request) && !isLive(found)) {
            return Result.failed(EtcdError.KEY_NOT_FOUND);
        }
        if (!mayCopy(request, found)) {
            return Result.failed(EtcdError.TOO_MANY_REQUESTS);
        }
        PutResponse.Builder response = put(request, key, found, budget);
        endTxn();
        return Result.of(response.setHeader(headers.apply(revision)).build());
    }

    /** Validates a put inside a transaction. Returns the error, or null if the put is valid. */
    @Nullable
    EtcdError check(PutRequest request) throws StorageException {
        if (needsPrevious(request)) {
            KeyEntry found = index.find(request.getKey().toByteArray());
            if (!isLive(found)) {
                return EtcdError.KEY_NOT_FOUND;
            }
            if (!mayCopy(request, found)) {
                return EtcdError.TOO_MANY_REQUESTS;
            }
        }
        return request.getLease() != 0 && !leases.exists(request.getLease()) ? EtcdError.LEASE_NOT_FOUND : null;
    }

    private static boolean needsPrevious(PutRequest request) {
        return request.getIgnoreValue() || request.getIgnoreLease();
    }

    private boolean mayCopy(PutRequest request, @Nullable KeyEntry found) throws StorageException {
        return !request.getIgnoreValue() || found == null || work.mayCopy(latestRow(found));
    }

    private static boolean isLive(@Nullable KeyEntry entry) {
        return entry != null && entry.isLive();
    }

    /** Executes a put that has passed {@link #check}. The caller sets the response header. */
    PutResponse.Builder put(PutRequest request, ResponseBudget budget) throws StorageException {
        byte[] key = request.getKey().toByteArray();
        return put(request, key, index.find(key), budget);
    }

    private PutResponse.Builder put(PutRequest request, byte[] key, @Nullable KeyEntry found, ResponseBudget budget)
            throws StorageException {
        PutResponse.Builder response = PutResponse.newBuilder();
        ByteString value = request.getValue();
        long leaseId = request.getLease();
        if (found != null && found.isLive()) {
            boolean isShown = request.getPrevKv() && budget.allowsRead();
            if (isShown || request.getIgnoreValue()) {
                byte[] row = latestRow(found);
                if (isShown) {
                    budget.countRow(row, row);
                    response.setPrevKv(UnsafeByteOperations.unsafeWrap(row));
                }
                if (request.getIgnoreValue()) {
                    KeyValueRow fields = new KeyValueRow().read(row);
                    value = UnsafeByteOperations.unsafeWrap(row, fields.valueStart, fields.valueLength);
                }
            }
            if (request.getIgnoreLease()) {
                leaseId = found.leaseId();
            }
        }
        putKey(found, key, value, leaseId);
        return response;
    }

    Result<DeleteRangeResponse> deleteRange(
            DeleteRangeRequest request, LongFunction<ResponseHeader> headers, ResponseBudget budget)
            throws StorageException {
        DeleteRangeResponse.Builder response = deleteRange(request, budget);
        endTxn();
        return Result.of(response.setHeader(headers.apply(revision)).build());
    }

    /** Executes a deletion. The caller sets the response header. */
    DeleteRangeResponse.Builder deleteRange(DeleteRangeRequest request, ResponseBudget budget) throws StorageException {
        DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
        List<KeyEntry> found = liveEntries(KeyRange.of(request.getKey(), request.getRangeEnd()));
        if (request.getPrevKv() && budget.allowsRead()) {
            for (int i = 0; i < found.size() && !budget.isExceeded(); i++) {
                byte[] row = latestRow(found.get(i));
                budget.countRow(row, row);
                response.addPrevKvs(UnsafeByteOperations.unsafeWrap(row));
            }
        }
        for (KeyEntry entry : found) {
            deleteKey(entry);
        }
        return response.setDeleted(found.size());
    }

    private List<KeyEntry> liveEntries(KeyRange range) {
        if (range.isSingle()) {
            KeyEntry entry = index.find(range.from());
            return entry != null && entry.isLive() ? List.of(entry) : List.of();
        }
        return index.current(visibleRevision()).liveEntries(range);
    }

    /** Deletes the keys in one revision, skipping any that do not exist. */
    void deleteKeys(List<byte[]> keys) {
        for (byte[] key : keys) {
            KeyEntry entry = index.find(key);
            if (entry != null && entry.isLive()) {
                deleteKey(entry);
            }
        }
        endTxn();
    }

    /** Replaces a stored row if its hash matches; see {@link MvccStore#rewrite}. */
    boolean rewrite(byte[] rowKey, byte[] oldSha256, byte[] row) throws StorageException {
        byte[] old = reader().get(Tables.KEY, rowKey);
        if (old == null || !Arrays.equals(KeyValueRow.sha256(old), oldSha256)) {
            return false;
        }
        storage.put(Tables.KEY, rowKey, row);
        KeyEntry entry = index.find(new KeyValueRow().read(old).key());
        if (entry != null && entry.isLive() && HashKv.isLatest(entry, rowKey, revision)) {
            usage.add(entry.key(), (long) row.length - entry.rowBytes());
            entry.rowBytes(row.length);
        }
        return true;
    }

    /**
     * Returns the apply batch's shared row reader. It sees the batch's own writes, because the buffer of pending rows
     * is rotated only between batches.
     */
    RowReader reader() {
        RowReader opened = reader;
        if (opened == null) {
            opened = storage.readWaiting();
            reader = opened;
        }
        return opened;
    }

    private byte[] latestRow(KeyEntry entry) throws StorageException {
        byte[] row = reader().get(Tables.KEY, Revision.key(entry.lastMain(), entry.lastSub()));
        if (row == null) {
            throw ReadTxn.missing(entry.lastMain(), entry.lastSub());
        }
        return row;
    }

    private void putKey(@Nullable KeyEntry found, byte[] key, ByteString value, long leaseId) {
        long main = revision + 1;
        long sub = subs++;
        long oldLeaseId = 0;
        long oldBytes = 0;
        Revision previous = null;
        if (found != null && found.isLive()) {
            oldLeaseId = found.leaseId();
            oldBytes = found.rowBytes();
            previous = found.before(main);
        }
        KeyEntry entry = index.put(found, key, main, sub, leaseId);
        byte[] row = KeyValueRow.encode(entry.key(), entry.createRevision(), main, entry.version(), value, leaseId);
        storage.put(Tables.KEY, Revision.key(main, sub), row);
        entry.rowBytes(row.length);
        usage.add(entry.key(), row.length - oldBytes);
        if (oldLeaseId != leaseId) {
            moveLease(entry.key(), oldLeaseId, leaseId);
        }
        events.add(new Event(Event.Type.PUT, entry.key(), row, previous, (int) oldBytes));
        counters.put(entry.key().length + (long) value.size());
    }

    private void deleteKey(KeyEntry entry) {
        long main = revision + 1;
        long sub = subs++;
        long oldLeaseId = entry.leaseId();
        Revision previous = entry.before(main);
        index.delete(entry, main, sub);
        storage.put(Tables.KEY, Revision.tombstoneKey(main, sub), KeyValueRow.encodeTombstone(entry.key()));
        moveLease(entry.key(), oldLeaseId, 0);
        usage.add(entry.key(), -entry.rowBytes());
        deletionBytes += Event.deletionHeapBytes(entry.key());
        if (deletionBytes <= deletionBytesMax) {
            events.add(new Event(
                    Event.Type.DELETE,
                    entry.key(),
                    KeyValueRow.encodeDeletion(entry.key(), main),
                    previous,
                    entry.rowBytes()));
        } else {
            events.clear();
        }
        counters.delete();
    }

    private void moveLease(byte[] key, long oldLeaseId, long newLeaseId) {
        if (oldLeaseId != 0) {
            leases.detach(oldLeaseId, key);
        }
        if (newLeaseId != 0) {
            leases.attach(newLeaseId, key);
        }
    }

    /** Skips to a later revision, which gets an empty row. */
    void skipTo(long later) throws StorageException {
        byte[] row = new byte[0];
        storage.put(Tables.KEY, Revision.key(later, 0), row);
        index.load(new byte[0], later, 0, new KeyValueRow().read(row), 0);
        // A change without events sends the watchers to the history, where they find it compacted.
        if (later > revision + 1) {
            changes.add(new RevisionEvents(revision + 1, List.of()));
        }
        changes.add(new RevisionEvents(later, List.of()));
        revision = later;
    }

    /** Ends the current transaction. The revision advances only if the transaction changed something. */
    void endTxn() {
        if (subs > 0) {
            revision++;
            changes.add(new RevisionEvents(revision, events.size() == subs ? events : List.of()));
            subs = 0;
            events = new ArrayList<>(1);
        }
    }

    /** Ends the apply batch, and returns its watch events in revision order. */
    List<RevisionEvents> endBatch() {
        if (reader != null) {
            reader.close();
            reader = null;
        }
        deletionBytes = 0;
        List<RevisionEvents> taken = changes;
        if (!taken.isEmpty()) {
            changes = new ArrayList<>(taken.size());
        }
        return taken;
    }
}

package io.garboard.backend.lmdb;

import static io.garboard.backend.lmdb.MappedPages.PAGE_BYTES;
import static io.garboard.backend.lmdb.MappedPages.REQUEST_BYTES;

import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.GetOp;
import org.lmdbjava.Txn;

/**
 * Reads ahead for one multi-key read or cursor scan. The kernel's readahead is disabled for LMDB's memory map, because
 * it would read dozens of unrelated rows with each row.
 *
 * <p>Only one instance at a time prefetches large values (see {@link DiskTurns}). At the disk, a single-key read thus
 * queues behind at most one batch of such requests, plus one page or readahead window for each instance. Confined to
 * the thread that holds the transaction.
 */
final class Prefetch {

    /** Disk requests this close together are merged, since reading the gap costs less than another request. */
    private static final int GAP_BYTES_MAX = 32 << 10;

    /** Access no longer counts as sequential once it spans about this many times the bytes that it has read. */
    private static final int DENSITY_DIVISOR = 6;

    private static final int WINDOW_BYTES = 2 * REQUEST_BYTES;
    private static final int ROWS_AHEAD = 256;

    private final boolean forList;
    private final long[] starts;
    private final long[] ends;
    private int requests;

    /** The number of large values ahead of a scan's cursor that have already been prefetched. */
    private long valuesAhead;

    private long leaf;
    private long windowEnd;

    // The address at which the current sequential access began, and the bytes read since.
    private long runStart;
    private long usedBytes;

    private Prefetch(boolean forList, int requestsMax) {
        this.forList = forList;
        this.starts = new long[requestsMax];
        this.ends = new long[requestsMax];
    }

    static Prefetch ofList(int rows) {
        return new Prefetch(true, Math.min(Math.max(rows, DiskTurns.REQUESTS_MIN), DiskTurns.SHARED.listRequests()));
    }

    static Prefetch ofScan() {
        return new Prefetch(false, DiskTurns.REQUESTS_MIN);
    }

    /**
     * Records a visited row; call it for each row, in key order. The addresses of the next leaf pages are unknown, so
     * this reads ahead only while the access looks sequential.
     */
    void onRowVisited(NativeBytes key) {
        long page = key.address() - key.address() % PAGE_BYTES;
        if (page == leaf) {
            return;
        }
        usedBytes += PAGE_BYTES;
        if (page < leaf
                || page - leaf > REQUEST_BYTES
                || page - runStart > DENSITY_DIVISOR * usedBytes + REQUEST_BYTES / 4) {
            runStart = page;
            usedBytes = 0;
            windowEnd = 0;
        }
        leaf = page;
        if (usedBytes >= REQUEST_BYTES / 2) {
            for (windowEnd = Math.max(windowEnd, page + PAGE_BYTES);
                    windowEnd < page + WINDOW_BYTES;
                    windowEnd += REQUEST_BYTES) {
                MappedPages.request(windowEnd, windowEnd + REQUEST_BYTES);
            }
        }
    }

    /** Loads the cursor's value if it is large and not in memory, and may read ahead. Call before copying it. */
    void beforeValueCopy(Dbi<NativeBytes> table, Txn<NativeBytes> txn, Cursor<NativeBytes> cursor) {
        NativeBytes value = cursor.val();
        if (!MappedPages.hasOverflowPages(value)) {
            return;
        }
        usedBytes += value.sizeBytes();
        if (--valuesAhead >= 0 || MappedPages.isResident(value)) {
            return;
        }
        long end = value.address() + value.sizeBytes();
        if (value.address() > leaf && end <= windowEnd) {
            MappedPages.await(value.address(), end);
        } else {
            lookAhead(table, txn, cursor.key());
        }
    }

    private void lookAhead(Dbi<NativeBytes> table, Txn<NativeBytes> txn, NativeBytes key) {
        valuesAhead = -1;
        try (Cursor<NativeBytes> ahead = table.openCursor(txn)) {
            long bytes = 0;
            boolean onRow = ahead.get(key, GetOp.MDB_SET_KEY);
            for (int i = 0; onRow && i < ROWS_AHEAD && requests < starts.length && bytes < 2 * WINDOW_BYTES; i++) {
                if (MappedPages.hasOverflowPages(ahead.val())) {
                    enqueue(ahead.val());
                    bytes += ahead.val().sizeBytes();
                    valuesAhead++;
                }
                onRow = ahead.next();
            }
        }
        flush();
    }

    /** Queues a value of a multi-key read for prefetching. Call {@link #flush} after the last one. */
    void add(NativeBytes value) {
        usedBytes += value.sizeBytes();
        enqueue(value);
    }

    private void enqueue(NativeBytes value) {
        if (MappedPages.isResident(value)) {
            return;
        }
        long end = value.address() + value.sizeBytes();
        for (long at = value.address() - value.address() % PAGE_BYTES; at < end; at += REQUEST_BYTES) {
            enqueue(at, Math.min(end, at + REQUEST_BYTES));
        }
    }

    private void enqueue(long start, long end) {
        int last = requests - 1;
        if (last >= 0
                && start >= starts[last]
                && start <= ends[last] + GAP_BYTES_MAX
                && end - starts[last] <= REQUEST_BYTES) {
            ends[last] = Math.max(ends[last], end);
            return;
        }
        if (requests == starts.length) {
            flush();
        }
        starts[requests] = start;
        ends[requests++] = end;
    }

    /** Requests all queued ranges from the disk, and blocks until the last page of each is in memory. */
    void flush() {
        if (requests == 0) {
            return;
        }
        if (forList) {
            DiskTurns.SHARED.readForList(requests, this::read);
        } else {
            DiskTurns.SHARED.readForScan(this::read);
        }
    }

    private void read() {
        int count = requests;
        requests = 0;
        for (int i = 0; i < count; i++) {
            MappedPages.request(starts[i], ends[i]);
        }
        for (int i = 0; i < count; i++) {
            MappedPages.await(ends[i] - 1, ends[i]);
        }
    }
}

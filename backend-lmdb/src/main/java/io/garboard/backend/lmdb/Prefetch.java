package io.garboard.backend.lmdb;

import static io.garboard.backend.lmdb.MappedPages.PAGE_BYTES;
import static io.garboard.backend.lmdb.MappedPages.REQUEST_BYTES;

import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.GetOp;
import org.lmdbjava.Txn;

/**
 * Reads ahead for one list or scan. The map has readahead off, since that reads dozens of unrelated rows with each one.
 *
 * <p>All lists and scans take {@link DiskTurns turns}. So whatever the disk's speed, another read waits for no more than one of
 * those, and for one page or window of each scan. Confined to the holder of its transaction.
 */
final class Prefetch {

    /** Reading a gap this small costs less than another request. */
    private static final int GAP_BYTES_MAX = 32 << 10;

    /** A walk is sequential while it uses at least this part of what it passes in the file. */
    private static final int DENSITY_DIVISOR = 6;

    private static final int WINDOW_BYTES = 2 * REQUEST_BYTES;
    private static final int ROWS_AHEAD = 256;

    private final boolean forList;
    private final long[] starts;
    private final long[] ends;
    private int requests;

    /** How many of a scan's next values have been read. */
    private long valuesAhead;

    private long leaf;
    private long windowEnd;

    // Since the walk last jumped.
    private long runStart;
    private long usedBytes;

    private Prefetch(boolean forList, int requestsMax) {
        this.forList = forList;
        this.starts = new long[requestsMax];
        this.ends = new long[requestsMax];
    }

    static Prefetch ofList(int rows) {
        return new Prefetch(
                true, Math.min(Math.max(rows, DiskTurns.REQUESTS_MIN), DiskTurns.OF_PROCESS.listRequests()));
    }

    static Prefetch ofScan() {
        return new Prefetch(false, DiskTurns.REQUESTS_MIN);
    }

    /** For each row of a walk in key order. Where the next leaves are is not known, so they are read ahead only if they seem to follow. */
    void passed(NativeBytes key) {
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

    /** Before a scan copies a value. If that is cold, a second cursor looks up where the next ones are. */
    void scannedValue(Dbi<NativeBytes> table, Txn<NativeBytes> txn, Cursor<NativeBytes> cursor) {
        NativeBytes value = cursor.val();
        if (!MappedPages.hasOwnPages(value)) {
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
                if (MappedPages.hasOwnPages(ahead.val())) {
                    want(ahead.val());
                    bytes += ahead.val().sizeBytes();
                    valuesAhead++;
                }
                onRow = ahead.next();
            }
        }
        flush();
    }

    /** Adds a value of a list; {@link #flush} follows the last. */
    void add(NativeBytes value) {
        usedBytes += value.sizeBytes();
        want(value);
    }

    private void want(NativeBytes value) {
        if (MappedPages.isResident(value)) {
            return;
        }
        long end = value.address() + value.sizeBytes();
        for (long at = value.address() - value.address() % PAGE_BYTES; at < end; at += REQUEST_BYTES) {
            want(at, Math.min(end, at + REQUEST_BYTES));
        }
    }

    private void want(long start, long end) {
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

    /** Returns when what was added has been read. */
    void flush() {
        if (requests == 0) {
            return;
        }
        if (forList) {
            DiskTurns.OF_PROCESS.readForList(requests, this::read);
        } else {
            DiskTurns.OF_PROCESS.readForScan(this::read);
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

package io.garboard.backend.lmdb;

import static io.garboard.backend.lmdb.MappedPages.PAGE_BYTES;
import static io.garboard.backend.lmdb.MappedPages.REQUEST_BYTES;

import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.lmdbjava.Cursor;
import org.lmdbjava.Dbi;
import org.lmdbjava.GetOp;
import org.lmdbjava.Txn;

/**
 * Reads ahead for one list or scan. The map has readahead off, since that reads dozens of unrelated rows with each one.
 *
 * <p>All lists and scans of the process take turns, of a few requests each. So whatever the disk's speed, another read waits for
 * no more than those, and for one page or window of each scan. Confined to the holder of its transaction.
 */
final class Prefetch {

    private static final int REQUESTS_MAX = 8;

    /** Reading a gap this small costs less than another request. */
    private static final int GAP_BYTES_MAX = 32 << 10;

    /** A walk is sequential while it uses at least this part of what it passes in the file. */
    private static final int DENSITY_DIVISOR = 6;

    private static final int WINDOW_BYTES = 2 * REQUEST_BYTES;
    private static final int ROWS_AHEAD = 256;
    private static final Lock TURN = new ReentrantLock(true);

    private final long[] starts = new long[REQUESTS_MAX];
    private final long[] ends = new long[REQUESTS_MAX];
    private int requests;

    /** How many of a scan's next values have been read. */
    private long valuesAhead;

    private long leaf;
    private long windowEnd;

    // Since the walk last jumped.
    private long runStart;
    private long usedBytes;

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
            for (int i = 0; onRow && i < ROWS_AHEAD && requests < REQUESTS_MAX && bytes < 2 * WINDOW_BYTES; i++) {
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
        if (requests == REQUESTS_MAX) {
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
        TURN.lock();
        try {
            for (int i = 0; i < requests; i++) {
                MappedPages.request(starts[i], ends[i]);
            }
            for (int i = 0; i < requests; i++) {
                MappedPages.await(ends[i] - 1, ends[i]);
            }
        } finally {
            requests = 0;
            TURN.unlock();
        }
    }
}

package io.garboard.backend.lmdb;

import io.garboard.spi.storage.ValueTarget;
import java.util.Arrays;
import java.util.List;
import org.lmdbjava.Dbi;

/**
 * Reads many rows at once. It looks them up in key order, where the next row is usually on the same page or one cursor
 * step away, and then copies them in the requested order. In between it keeps their addresses in the map, which are
 * valid until the transaction ends.
 *
 * <p>Confined to the thread that holds the transaction.
 */
final class RowBatch {

    /** Every n-th large value is tested for being in memory. Once one is not, the remaining ones are prefetched. */
    private static final int SAMPLE_ROWS = 16;

    private final List<byte[]> keys;
    private final long[] order;
    private final int indexBits;
    private final long[] addresses;
    private final int[] sizesBytes;
    private boolean cold;

    /** Prepares a read of {@code keys}, which have at most 510 bytes each and are in the desired output order. */
    RowBatch(List<byte[]> keys) {
        this.keys = keys;
        order = new long[keys.size()];
        indexBits = Integer.SIZE - Integer.numberOfLeadingZeros(keys.size());
        addresses = new long[keys.size()];
        sizesBytes = new int[keys.size()];
        sort();
    }

    /**
     * Fills and sorts {@link #order}. Each element packs a key's first eight bytes above the key's index in the list.
     * The lowest key bits are dropped if both do not fit, which is safe because the order only affects speed.
     */
    private void sort() {
        long least = -1;
        long greatest = 0;
        for (int i = 0; i < order.length; i++) {
            long start = start(keys.get(i));
            order[i] = start;
            least = Long.compareUnsigned(start, least) < 0 ? start : least;
            greatest = Long.compareUnsigned(start, greatest) > 0 ? start : greatest;
        }
        int rangeBits = Long.SIZE - Long.numberOfLeadingZeros(greatest - least);
        int dropped = Math.max(0, rangeBits + indexBits - (Long.SIZE - 1));
        for (int i = 0; i < order.length; i++) {
            order[i] = (((order[i] - least) >>> dropped) << indexBits) | i;
        }
        Arrays.sort(order);
    }

    private static long start(byte[] key) {
        long start = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            start = (start << Byte.SIZE) | (i < key.length ? key[i] & 0xff : 0);
        }
        return start;
    }

    /** Looks up all rows. Returns the index of the first key without a row, or the key count if all exist. */
    int find(Reader reader, Dbi<NativeBytes> table) {
        int found = order.length;
        Prefetch prefetch = Prefetch.ofList(order.length);

        int large = 0;
        for (long place : order) {
            int index = (int) (place & ((1L << indexBits) - 1));
            NativeBytes row = reader.find(table, keys.get(index));
            if (row == null) {
                found = Math.min(found, index);
            } else {
                addresses[index] = row.address();
                sizesBytes[index] = row.sizeBytes();
                prefetch.onRowVisited(reader.foundKey());
                if (MappedPages.hasOverflowPages(row)) {
                    cold = cold || (large++ % SAMPLE_ROWS == 0 && !MappedPages.isResident(row));
                    if (cold) {
                        prefetch.add(row);
                    }
                }
            }
        }
        prefetch.flush();
        return found;
    }

    /** Copies the values of the first {@code count} keys to {@code target}. Call after {@link #find}. */
    void copy(int count, ValueTarget target) {
        NativeBytes value = new NativeBytes();
        for (int i = 0; i < count; i++) {
            value.pointAt(addresses[i], sizesBytes[i]);
            if (cold || count < SAMPLE_ROWS || sizesBytes[i] > MappedPages.REQUEST_BYTES / 4) {
                MappedPages.load(value);
            }
            value.copyTo(target);
        }
    }
}

package io.garboard.core.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.WriteBatch;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The last applied log entry; index 0 if there is none. As in etcd, the backend stores it as {@code consistent_index}
 * and {@code term} in the meta table, each as 8 big-endian bytes.
 *
 * <p>Source: etcd's {@code server/storage/schema/cindex.go}.
 */
public record AppliedPosition(long index, long term) {

    public static final AppliedPosition NONE = new AppliedPosition(0, 0);

    private static final byte[] INDEX = "consistent_index".getBytes(US_ASCII);
    private static final byte[] TERM = "term".getBytes(US_ASCII);

    public static AppliedPosition of(ReadView view) throws StorageException {
        return new AppliedPosition(number(view.get(Tables.META, INDEX)), number(view.get(Tables.META, TERM)));
    }

    private static long number(byte @Nullable [] row) throws StorageException {
        if (row == null) {
            return 0;
        }
        if (row.length != Long.BYTES) {
            throw StorageException.damage("the applied index in table meta has " + row.length
                    + " bytes (expected: 8): restore the member from a backup or another member");
        }
        return ByteBuffer.wrap(row).getLong();
    }

    /** Adds the meta rows that record this position, unless no entry has been applied. */
    public void putTo(WriteBatch batch) {
        if (index > 0) {
            batch.put(Tables.META, INDEX, bytes(index));
            batch.put(Tables.META, TERM, bytes(term));
        }
    }

    private static byte[] bytes(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }
}

package io.garboard.core.restore;

import com.google.protobuf.ByteString;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import io.garboard.core.storage.BackendLoader;
import io.garboard.core.storage.Tables;
import io.garboard.etcd.lease.Lease;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/**
 * Writes the leases of a restore. If the target revision falls inside a file, they are the union of that file's and
 * the previous one's, plus any that a live key refers to. Only their ids are kept on the heap, since the restore test
 * runs in a member whose own leases may fill it.
 *
 * @param before the last backup file that ends at or before the revision
 * @param after the next file, which has rows beyond the revision; {@code before} if there is none
 */
record RestoredLeases(SavedState before, SavedState after, long revision) {

    /** The TTL for a restored lease whose real TTL is unknown, as it was granted and revoked between two backups. */
    private static final long UNKNOWN_TTL_SECONDS = 5;

    void writeTo(BackendLoader loader) throws IOException {
        LongPredicate isWritten = copy(before, _ -> false, loader);
        if (after.equals(before)) {
            return;
        }
        isWritten = isWritten.or(copy(after, isWritten, loader));
        for (long id : attached(isWritten.negate())) {
            loader.put(
                    Tables.LEASE,
                    ByteBuffer.allocate(Long.BYTES).putLong(id).array(),
                    Lease.newBuilder()
                            .setID(id)
                            .setTTL(UNKNOWN_TTL_SECONDS)
                            .build()
                            .toByteArray());
        }
    }

    /** Copies the file's leases but for the skipped ones, and returns a test for the ids that it has copied. */
    private static LongPredicate copy(SavedState file, LongPredicate isSkipped, BackendLoader loader)
            throws IOException {
        LongStream.Builder copied = LongStream.builder();
        file.database().read(Tables.LEASE.name(), (key, value) -> {
            if (key.length != Long.BYTES) {
                throw new IOException("the saved state is corrupt: a lease's key is not an id");
            }
            long id = ByteBuffer.wrap(key).getLong();
            if (!isSkipped.test(id)) {
                copied.add(id);
                loader.put(Tables.LEASE, key, SavedState.bytes(value));
            }
        });
        long[] ids = copied.build().toArray();
        Arrays.sort(ids);
        return id -> Arrays.binarySearch(ids, id) >= 0;
    }

    /** Returns the wanted leases of those keys in {@link #after} that are live at the target revision. */
    private Set<Long> attached(LongPredicate isWanted) throws IOException {
        Map<ByteString, Long> leases = new HashMap<>();
        KeyValueRow fields = new KeyValueRow();
        after.database().read(Tables.KEY.name(), (key, value) -> {
            if (Revision.mainOf(key) <= revision) {
                try {
                    long lease = fields.read(SavedState.bytes(value)).leaseId();
                    leases.compute(
                            ByteString.copyFrom(fields.key()),
                            (_, _) -> lease != 0 && isWanted.test(lease) ? lease : null);
                } catch (StorageException e) {
                    throw new IOException("the row of revision " + Revision.mainOf(key) + " is corrupt", e);
                }
            }
        });
        return new TreeSet<>(leases.values());
    }
}

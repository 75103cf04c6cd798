package io.garboard.core.lease;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.mvcc.LeaseRegistry;
import io.garboard.core.storage.RowWriter;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * All leases, with their attached keys. Written by the thread that loads the table and, once it is in use, by the apply
 * loop. Any thread may read it.
 *
 * <p>Rows have etcd's format: the key is the id as 8 big-endian bytes (a negative id sorts last), and the value is a
 * {@code leasepb.Lease}. Source: etcd's {@code server/storage/schema/lease.go}.
 */
public final class LeaseTable implements LeaseRegistry {

    private final ConcurrentHashMap<Long, Lease> leases = new ConcurrentHashMap<>();

    private final AtomicLong attachedKeys = new AtomicLong();

    LeaseTable() {}

    /** Reads all leases; keys are attached afterwards. */
    static LeaseTable read(ReadView view) throws StorageException {
        LeaseTable table = new LeaseTable();
        try (RowCursor cursor = view.scan(Tables.LEASE, new byte[0], null)) {
            while (cursor.next()) {
                io.garboard.etcd.lease.Lease row = io.garboard.etcd.lease.Lease.parseFrom(cursor.value());
                long ttlSeconds = row.getTTL();
                table.leases.put(row.getID(), new Lease(row.getID(), ttlSeconds, row.getRemainingTTL()));
            }
        } catch (InvalidProtocolBufferException e) {
            throw StorageException.damage("a row of the lease table cannot be decoded", e);
        }
        return table;
    }

    @Nullable
    Lease get(long id) {
        return leases.get(id);
    }

    Collection<Lease> all() {
        return leases.values();
    }

    int size() {
        return leases.size();
    }

    long attachedKeys() {
        return attachedKeys.get();
    }

    void put(Lease lease, RowWriter rows) {
        leases.put(lease.id, lease);
        byte[] row = io.garboard.etcd.lease.Lease.newBuilder()
                .setID(lease.id)
                .setTTL(lease.ttlSeconds)
                .setRemainingTTL(lease.remainingTtlSeconds)
                .build()
                .toByteArray();
        rows.put(Tables.LEASE, rowKey(lease.id), row);
    }

    /** Removes a lease and its row. Returns the lease, or null if there was none. */
    @Nullable
    Lease remove(long id, RowWriter rows) {
        Lease lease = leases.remove(id);
        if (lease != null) {
            rows.delete(Tables.LEASE, rowKey(id));
        }
        return lease;
    }

    private static byte[] rowKey(long id) {
        return ByteBuffer.allocate(Long.BYTES).putLong(id).array();
    }

    @Override
    public boolean exists(long leaseId) {
        return leases.containsKey(leaseId);
    }

    @Override
    public void attach(long leaseId, byte[] key) {
        Lease lease = leases.get(leaseId);
        if (lease == null) {
            throw new IllegalStateException("a key is attached to an unknown lease: " + Long.toHexString(leaseId));
        }
        lease.attach(key);
        attachedKeys.incrementAndGet();
    }

    @Override
    public void detach(long leaseId, byte[] key) {
        Lease lease = leases.get(leaseId);
        if (lease != null) {
            lease.detach(key);
            attachedKeys.decrementAndGet();
        }
    }
}

package io.garboard.core.storage;

import io.garboard.spi.storage.Table;
import io.garboard.spi.storage.Table.KeyOrder;
import java.util.List;

/**
 * The tables of a member: etcd's buckets under etcd's names, so that a snapshot can be written in etcd's own format.
 *
 * <p>Source: etcd's {@code server/storage/schema/bucket.go}.
 */
public final class Tables {

    /** Maps a revision (17 bytes, 18 for a tombstone) to an encoded {@code mvccpb.KeyValue}. */
    public static final Table KEY = new Table(0, "key", KeyOrder.ASCENDING);
    /** Holds {@code consistent_index}, {@code term}, {@code finishedCompactRev} and other metadata. */
    public static final Table META = new Table(1, "meta", KeyOrder.ANY);
    /** Maps a lease ID (8 bytes, big-endian) to an encoded {@code leasepb.Lease}. */
    public static final Table LEASE = new Table(2, "lease", KeyOrder.ANY);
    /** The keys are encoded {@code etcdserverpb.AlarmMember}s, and the values are empty. */
    public static final Table ALARM = new Table(3, "alarm", KeyOrder.ANY);
    /** Holds the keys {@code clusterVersion} and {@code downgrade}. */
    public static final Table CLUSTER = new Table(4, "cluster", KeyOrder.ANY);
    /** Maps a member ID (lower-case hexadecimal) to the member as JSON. */
    public static final Table MEMBERS = new Table(5, "members", KeyOrder.ANY);
    /** The IDs of removed members, which may never rejoin. */
    public static final Table MEMBERS_REMOVED = new Table(6, "members_removed", KeyOrder.ANY);
    /** Holds the keys {@code authEnabled} and {@code authRevision}. */
    public static final Table AUTH = new Table(7, "auth", KeyOrder.ANY);

    public static final Table AUTH_USERS = new Table(8, "authUsers", KeyOrder.ANY);

    public static final Table AUTH_ROLES = new Table(9, "authRoles", KeyOrder.ANY);

    /** All tables, sorted by ID. */
    public static final List<Table> ALL =
            List.of(KEY, META, LEASE, ALARM, CLUSTER, MEMBERS, MEMBERS_REMOVED, AUTH, AUTH_USERS, AUTH_ROLES);

    private Tables() {}
}

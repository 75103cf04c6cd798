package io.garboard.core.membership;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.raft.Membership;
import io.garboard.core.storage.RowWriter;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's members as of the applied index, and the ids of removed members.
 *
 * <p>Only the apply loop modifies this state; reads are thread-safe. Rows have etcd's format, keyed by the member id in
 * hexadecimal: table {@code members} holds JSON, and table {@code members_removed} the word {@code removed}.
 */
public final class ClusterMembership {

    private static final byte[] CLUSTER_VERSION_KEY = "clusterVersion".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] DOWNGRADE_KEY = "downgrade".getBytes(StandardCharsets.US_ASCII);
    /** Garboard's own key in etcd's cluster table. The row is absent while the agreed command format is 1. */
    private static final byte[] COMMAND_FORMAT_KEY = "garboardCommandFormat".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] ORIGIN_KEY = "garboardOrigin".getBytes(StandardCharsets.US_ASCII);

    /**
     * The key of the row that lists the ids removed by {@code --force-new-cluster}. No command's outcome depends on the
     * list, so writing it needs no new {@link CommandFormat}.
     */
    private static final byte[] FORCED_OUT_KEY = "garboardForcedOut".getBytes(StandardCharsets.US_ASCII);

    private static final byte[] REMOVED = "removed".getBytes(StandardCharsets.US_ASCII);

    private final RowWriter rows;
    private volatile List<ClusterMember> members = List.of();
    private volatile Set<Long> removed = Set.of();
    private volatile List<String> forcedOut = List.of();
    private final int knownFormat;
    private volatile ClusterOrigin origin = ClusterOrigin.UNKNOWN;
    private volatile String clusterVersion = "";
    private volatile String downgradeTarget = "";
    private volatile int commandFormat = CommandFormat.NONE_AGREED;

    /** @param knownFormat the highest {@link CommandFormat} that this release knows */
    public ClusterMembership(RowWriter rows, int knownFormat) {
        this.rows = rows;
        this.knownFormat = knownFormat;
    }

    /**
     * Replaces all state with the contents of {@code view}. Call before any entry is applied, or on the apply loop.
     *
     * @throws StorageException of kind REFUSED if the cluster's command format is newer than this release supports
     */
    public void load(ReadView view) throws StorageException {
        byte[] format = view.get(Tables.CLUSTER, COMMAND_FORMAT_KEY);
        int agreed = format == null
                ? CommandFormat.NONE_AGREED
                : Integer.parseInt(new String(format, StandardCharsets.US_ASCII));
        if (agreed > knownFormat) {
            throw new StorageException(StorageException.Kind.REFUSED, laterFormat(agreed));
        }
        commandFormat = agreed;
        // Readers take no lock. A member is forced out before it is removed, and removed before it is unlisted.
        byte[] forced = view.get(Tables.CLUSTER, FORCED_OUT_KEY);
        forcedOut = forced == null ? List.of() : List.of(new String(forced, StandardCharsets.US_ASCII).split(",", -1));
        removed = loadRemoved(view);
        members = loadMembers(view);
        byte[] originRow = view.get(Tables.CLUSTER, ORIGIN_KEY);
        origin = ClusterOrigin.parse(originRow == null ? null : new String(originRow, StandardCharsets.US_ASCII));
        byte[] version = view.get(Tables.CLUSTER, CLUSTER_VERSION_KEY);
        clusterVersion = version == null ? "" : new String(version, StandardCharsets.US_ASCII);
        downgradeTarget = DowngradeJson.decode(view.get(Tables.CLUSTER, DOWNGRADE_KEY));
    }

    private static List<ClusterMember> loadMembers(ReadView view) throws StorageException {
        List<ClusterMember> loaded = new ArrayList<>();
        try (RowCursor cursor = view.scan(Tables.MEMBERS, new byte[0], null)) {
            while (cursor.next()) {
                loaded.add(ClusterMemberJson.decode(cursor.value()));
            }
        } catch (IOException e) {
            throw StorageException.damage("table members holds a row that is not a member's JSON", e);
        }
        return sorted(loaded);
    }

    private static Set<Long> loadRemoved(ReadView view) throws StorageException {
        Set<Long> loaded = new HashSet<>();
        try (RowCursor cursor = view.scan(Tables.MEMBERS_REMOVED, new byte[0], null)) {
            while (cursor.next()) {
                loaded.add(Long.parseUnsignedLong(new String(cursor.key(), StandardCharsets.US_ASCII), 16));
            }
        } catch (NumberFormatException e) {
            throw StorageException.damage("table members_removed holds a key that is not a member's id", e);
        }
        return Set.copyOf(loaded);
    }

    /** Adds or replaces a member. Call on the apply loop. */
    public void put(ClusterMember member) {
        List<ClusterMember> changed = new ArrayList<>(members);
        changed.removeIf(known -> known.id() == member.id());
        changed.add(member);
        members = sorted(changed);
        rows.put(Tables.MEMBERS, rowKey(member.id()), ClusterMemberJson.encode(member));
    }

    /**
     * Sets the random nonce that identifies this cluster's bootstrap, unless it is set or a member has started or been
     * removed. Call on the apply loop, before listing a member as started. The nonce comes from that member's log entry
     * and needs no command of its own, so this works while members are down.
     */
    public void initOriginNonce(long entryNonce) {
        if (origin.nonce() == 0 && removed.isEmpty() && members.stream().noneMatch(ClusterMember::isStarted)) {
            origin = new ClusterOrigin(origin.restoreDigest(), entryNonce);
            rows.put(Tables.CLUSTER, ORIGIN_KEY, origin.toString().getBytes(StandardCharsets.US_ASCII));
        }
    }

    /** Writes a new {@link ClusterOrigin} for restored data, which distinguishes it from the source cluster. */
    public static void putOrigin(WriteBatch batch, long restoreDigest) {
        String origin = new ClusterOrigin(restoreDigest, 0).toString();
        batch.put(Tables.CLUSTER, ORIGIN_KEY, origin.getBytes(StandardCharsets.US_ASCII));
    }

    public ClusterOrigin origin() {
        return origin;
    }

    /** Removes a member without a quorum's consent, for {@code --force-new-cluster}. Call on the apply loop. */
    public void forceOut(long id) {
        forcedOut = Stream.concat(forcedOut.stream(), Stream.of(Long.toHexString(id)))
                .toList();
        rows.put(Tables.CLUSTER, FORCED_OUT_KEY, String.join(",", forcedOut).getBytes(StandardCharsets.US_ASCII));
        remove(id);
    }

    /** Returns whether {@code --force-new-cluster} removed the member, whose old cluster may still be running. */
    public boolean isForcedOut(long id) {
        return forcedOut.contains(Long.toHexString(id));
    }

    /** Removes a member permanently. Call on the apply loop. */
    public void remove(long id) {
        Set<Long> changed = new HashSet<>(removed);
        changed.add(id);
        removed = Set.copyOf(changed);
        members = members.stream().filter(member -> member.id() != id).toList();
        rows.delete(Tables.MEMBERS, rowKey(id));
        rows.put(Tables.MEMBERS_REMOVED, rowKey(id), REMOVED);
    }

    /**
     * Stores the agreed cluster version and {@link CommandFormat}. A format below the current one is ignored. Call on
     * the apply loop.
     */
    public void agree(String version, int format) {
        clusterVersion = version;
        rows.put(Tables.CLUSTER, CLUSTER_VERSION_KEY, version.getBytes(StandardCharsets.US_ASCII));
        if (format > knownFormat) {
            throw new IllegalStateException(laterFormat(format));
        }
        if (format > commandFormat) {
            commandFormat = format;
            rows.put(
                    Tables.CLUSTER, COMMAND_FORMAT_KEY, Integer.toString(format).getBytes(StandardCharsets.US_ASCII));
        }
    }

    /** Sets the downgrade target, such as {@code "3.6.0"}; empty cancels the downgrade. Call on the apply loop. */
    public void downgrade(String targetVersion) {
        downgradeTarget = targetVersion;
        rows.put(Tables.CLUSTER, DOWNGRADE_KEY, DowngradeJson.encode(targetVersion));
    }

    /**
     * Returns whether this key of the cluster table holds the cluster version or the downgrade target. etcd panics on a
     * version later than its own, and decides the version again if the rows are absent.
     */
    public static boolean isVersionKey(byte[] clusterKey) {
        return Arrays.equals(clusterKey, CLUSTER_VERSION_KEY) || Arrays.equals(clusterKey, DOWNGRADE_KEY);
    }

    private String laterFormat(int format) {
        return "the cluster uses command format " + format + ", but this release supports formats up to " + knownFormat
                + ": start the release that the other members run";
    }

    /** All members, ascending by id as etcd lists them. */
    public List<ClusterMember> members() {
        return members;
    }

    public List<ClusterMember> voters() {
        return members.stream().filter(member -> !member.learner()).toList();
    }

    public Membership raftMembership() {
        return raftMembership(members);
    }

    public static Membership raftMembership(ReadView view) throws StorageException {
        return raftMembership(loadMembers(view));
    }

    private static Membership raftMembership(List<ClusterMember> members) {
        return new Membership(ids(members, false), ids(members, true));
    }

    private static List<Long> ids(List<ClusterMember> members, boolean learners) {
        return members.stream()
                .filter(member -> member.learner() == learners)
                .map(ClusterMember::id)
                .toList();
    }

    public @Nullable ClusterMember member(long id) {
        for (ClusterMember member : members) {
            if (member.id() == id) {
                return member;
            }
        }
        return null;
    }

    /** Returns whether the id belongs to a removed member. Such an id can never rejoin. */
    public boolean isRemoved(long id) {
        return removed.contains(id);
    }

    public Set<Long> removedIds() {
        return removed;
    }

    /** Returns the cluster version, such as {@code "3.7.0"}; empty until the first leader has set it. */
    public String clusterVersion() {
        return clusterVersion;
    }

    /** Returns the target version of the enabled downgrade, such as {@code "3.6.0"}; empty if there is none. */
    public String downgradeTarget() {
        return downgradeTarget;
    }

    /** Returns the agreed {@link CommandFormat}. Commands that need a higher one must not be proposed. */
    public int commandFormat() {
        return commandFormat;
    }

    /**
     * Returns whether this key of the cluster table is valid only with the current Raft log, as the command format is.
     * Saved snapshots omit such rows, since a release that supports fewer commands may restore them.
     */
    public static boolean isLogMetadataKey(byte[] clusterKey) {
        return Arrays.equals(clusterKey, COMMAND_FORMAT_KEY)
                || Arrays.equals(clusterKey, ORIGIN_KEY)
                || Arrays.equals(clusterKey, FORCED_OUT_KEY);
    }

    private static List<ClusterMember> sorted(List<ClusterMember> unsorted) {
        return unsorted.stream()
                .sorted(Comparator.comparing(ClusterMember::id, Long::compareUnsigned))
                .toList();
    }

    private static byte[] rowKey(long id) {
        return Long.toHexString(id).getBytes(StandardCharsets.US_ASCII);
    }
}

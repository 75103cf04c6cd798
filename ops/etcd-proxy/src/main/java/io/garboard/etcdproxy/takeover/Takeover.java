package io.garboard.etcdproxy.takeover;

import com.google.protobuf.ByteString;
import io.garboard.core.row.CopyMark;
import io.garboard.core.service.FenceAlarms;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmType;
import java.util.Collection;
import java.util.Set;

/**
 * The protocol by which {@code garboard migrate} moves proxies from a source cluster to a target without split brain:
 * once the target accepts writes, the source accepts none, and no proxy serves a stale read from it. Either cluster may
 * be an etcd.
 *
 * <p>Proxies are not notified, because a paused or partitioned one would miss the message. Instead each polls the
 * source, and a check that finds no fence grants it a read lease of {@link #READ_LEASE_MILLIS}. The command then
 * switches in three steps:
 *
 * <ol>
 *   <li>It fences the source, which rejects writes from then on.
 *   <li>It waits {@link #PAUSE_MILLIS}, so that every read lease expires. A proxy without a lease holds requests until
 *       it knows which cluster is in use.
 *   <li>It replaces the target's {@code CopyMark} with {@link #KEY} in one transaction. This is the commit point:
 *       proxies that see the key use the target, and never go back.
 * </ol>
 *
 * <p>Invariant: the last fence is lifted only after step 3 has been made impossible.
 *
 * <p>A fence is a CORRUPT alarm for a member id that does not exist. It is ordered in the Raft log, applies to all
 * clients and survives restarts. Reads still work, and client leases do not expire. NOSPACE is raised first, because
 * etcd 3.5 stops enforcing CORRUPT if its first NOSPACE alarm comes later.
 *
 * <p>{@link TakeoverObserver} makes a proxy's checks, and {@link UpstreamSuccession} enforces its lease. ADR 0031 lists
 * the cases that are not covered.
 */
public final class Takeover {

    /** The key that commits a migration when written to the target. Its value is the source's cluster id in hex. */
    public static final ByteString KEY = ByteString.copyFromUtf8("/garboard/took-over-from");

    /**
     * The key written to the source before an alarm blocks its writes, with the source's id as value. It survives
     * {@code etcdctl alarm disarm}. A proxy that finds it must ask the target which cluster is in use.
     */
    public static final ByteString SWITCHING_KEY = ByteString.copyFromUtf8("/garboard/switching-from");

    /** Written together with {@link #SWITCHING_KEY}, with the target's id. It tells that target from another copy. */
    public static final ByteString TARGET_KEY = ByteString.copyFromUtf8("/garboard/switching-to");

    /** All keys that a migration writes. */
    public static final Set<ByteString> KEYS =
            Set.of(CopyMark.KEY, CopyMark.SAVING_KEY, KEY, SWITCHING_KEY, TARGET_KEY);

    /** How long a proxy may serve reads from the source, from the start of a check that found it still in use. */
    public static final long READ_LEASE_MILLIS = 600;

    /** The wait between blocking the source's writes and switching: the read lease plus a margin for clock drift. */
    public static final long PAUSE_MILLIS = 700;

    private Takeover() {}

    /** Whether a migration has blocked the cluster's writes. Only CORRUPT counts, since NOSPACE allows deletes. */
    public static boolean isFenced(Collection<AlarmMember> alarms) {
        return alarms.stream().anyMatch(alarm -> FenceAlarms.isFence(alarm) && alarm.getAlarm() == AlarmType.CORRUPT);
    }
}

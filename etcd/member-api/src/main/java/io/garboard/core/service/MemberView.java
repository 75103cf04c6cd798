package io.garboard.core.service;

import io.garboard.core.error.EtcdError;
import io.garboard.core.task.HeapBudget;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.ResponseHeader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Member} decorator that replaces the KV and watch services, and delegates the other services. It does not
 * forward {@link #reportOfAll} or {@link #publishHealth}.
 *
 * @param leases replaces the member's lease service; null keeps it
 */
public record MemberView(
        Member member,
        KvService kv,
        WatchService watch,
        @Nullable LeaseService leases) implements Member {

    public MemberView(Member member, KvService kv, WatchService watch) {
        this(member, kv, watch, null);
    }

    @Override
    public LeaseService lease() {
        return leases == null ? member.lease() : leases;
    }

    @Override
    public MaintenanceService maintenance() {
        return member.maintenance();
    }

    @Override
    public ClusterService cluster() {
        return member.cluster();
    }

    @Override
    public AuthService auth() {
        return member.auth();
    }

    @Override
    public MemberMetrics metrics() {
        return member.metrics();
    }

    @Override
    public String clusterVersion() {
        return member.clusterVersion();
    }

    @Override
    public boolean hasLeader() {
        return member.hasLeader();
    }

    @Override
    public String unavailability() {
        return member.unavailability();
    }

    @Override
    public boolean fallsBehind() {
        return member.fallsBehind();
    }

    @Override
    public HeapBudget heap() {
        return member.heap();
    }

    @Override
    public boolean isLearner() {
        return member.isLearner();
    }

    @Override
    public List<AlarmMember> alarms() {
        return member.alarms();
    }

    @Override
    public EtcdError timeoutCause(long waitedNanos) {
        return member.timeoutCause(waitedNanos);
    }

    @Override
    public ResponseHeader header() {
        return member.header();
    }
}

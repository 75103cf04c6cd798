package io.garboard.client;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.AuthService;
import io.garboard.core.service.ClusterService;
import io.garboard.core.service.KvService;
import io.garboard.core.service.LeaseService;
import io.garboard.core.service.MaintenanceService;
import io.garboard.core.service.Member;
import io.garboard.core.service.MemberMetric;
import io.garboard.core.service.MemberMetrics;
import io.garboard.core.service.WatchService;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.rpc.StatusResponse;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An etcd cluster that is served through a proxy. Requests, answers, errors and streams pass as they are: revisions, ids and
 * the order of events are the cluster's. Any thread.
 */
public final class UpstreamMember implements Member, AutoCloseable {

    private final List<UpstreamEndpoints> both = new ArrayList<>();
    private final UpstreamSuccession clusters;
    private final UpstreamMonitor monitor;
    private final KvService kv;
    private final WatchService watch;
    private final LeaseService lease;
    private final MaintenanceService maintenance;
    private final ClusterService cluster;
    private final AuthService auth;

    /**
     * Connects to nothing yet.
     *
     * @param successor the cluster that {@code garboard migrate} will have take the upstream's place, or has had; null if
     *     there is none. It is used from that moment on
     * @param loops of the proxy that this is served by
     * @throws IOException if a certificate cannot be read; the message names the file
     */
    public UpstreamMember(
            UpstreamConfig config, @Nullable UpstreamConfig successor, EventLoopGroup loops, Transport transport)
            throws IOException {
        this.clusters = new UpstreamSuccession(
                endpoints(config, loops, transport), successor == null ? null : endpoints(successor, loops, transport));
        UpstreamCalls calls = new UpstreamCalls(clusters);
        this.monitor = new UpstreamMonitor(clusters);
        this.kv = new UpstreamKv(calls);
        this.watch = new UpstreamWatch(clusters);
        this.lease = new UpstreamLease(calls);
        this.maintenance = new UpstreamMaintenance(calls, clusters);
        this.cluster = new UpstreamCluster(calls);
        this.auth = new UpstreamAuth(calls);
    }

    private UpstreamEndpoints endpoints(UpstreamConfig config, EventLoopGroup loops, Transport transport)
            throws IOException {
        UpstreamEndpoints endpoints = new UpstreamEndpoints(config, loops, transport);
        both.add(endpoints);
        return endpoints;
    }

    /**
     * Returns once a member of the cluster has answered.
     *
     * @throws IOException if none has within that time
     */
    public void awaitAnswer(long timeoutMillis) throws IOException, InterruptedException {
        clusters.start(timeoutMillis);
        monitor.start(timeoutMillis);
    }

    /** The etcd's version as it says itself, as in {@code 3.5.30}. */
    public String version() {
        return monitor.status().getVersion();
    }

    @Override
    public KvService kv() {
        return kv;
    }

    @Override
    public WatchService watch() {
        return watch;
    }

    @Override
    public LeaseService lease() {
        return lease;
    }

    @Override
    public MaintenanceService maintenance() {
        return maintenance;
    }

    @Override
    public ClusterService cluster() {
        return cluster;
    }

    @Override
    public AuthService auth() {
        return auth;
    }

    @Override
    public MemberMetrics metrics() {
        return new StatusMetrics(monitor);
    }

    @Override
    public boolean hasLeader() {
        return monitor.hasLeader();
    }

    @Override
    public boolean isLearner() {
        return monitor.status().getIsLearner();
    }

    /** Clients are told of it by the minor version of the member that is asked: no client's request says more. */
    @Override
    public String clusterVersion() {
        String version = version();
        int patch = version.lastIndexOf('.');
        return patch < 0 ? version : version.substring(0, patch) + ".0";
    }

    @Override
    public List<AlarmMember> alarms() {
        return monitor.alarms();
    }

    @Override
    public EtcdError timeoutCause(long waitedNanos) {
        return EtcdError.TIMEOUT;
    }

    @Override
    public ResponseHeader header() {
        return monitor.header();
    }

    @Override
    public void close() {
        monitor.close();
        clusters.close();
        both.forEach(UpstreamEndpoints::close);
    }

    /** What the upstream's status tells. All else is among its own metrics. */
    private record StatusMetrics(UpstreamMonitor monitor) implements MemberMetrics {

        @Override
        public boolean counts(MemberMetric metric) {
            return switch (metric) {
                case HAS_LEADER, IS_LEADER, IS_LEARNER, CURRENT_REVISION, DB_TOTAL_SIZE_BYTES, DB_IN_USE_BYTES -> true;
                default -> false;
            };
        }

        @Override
        public long value(MemberMetric metric) {
            StatusResponse status = monitor.status();
            return switch (metric) {
                case HAS_LEADER -> monitor.hasLeader() ? 1 : 0;
                case IS_LEADER -> status.getLeader() == status.getHeader().getMemberId() ? 1 : 0;
                case IS_LEARNER -> status.getIsLearner() ? 1 : 0;
                case CURRENT_REVISION -> status.getHeader().getRevision();
                case DB_TOTAL_SIZE_BYTES -> status.getDbSize();
                case DB_IN_USE_BYTES -> status.getDbSizeInUse();
                default -> 0;
            };
        }

        @Override
        public Map<String, Long> learnerPromotionsFailed() {
            return Map.of();
        }
    }
}

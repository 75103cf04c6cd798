package io.garboard.core.service;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.task.HeapBudget;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.ResponseHeader;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** One running member, as the client API layer sees it. Thread-safe; no method blocks. */
public interface Member {

    KvService kv();

    WatchService watch();

    LeaseService lease();

    MaintenanceService maintenance();

    ClusterService cluster();

    AuthService auth();

    MemberMetrics metrics();

    /** Whether a leader is known. Without one, streams with the {@code hasleader} header are refused or ended. */
    boolean hasLeader();

    /**
     * Returns why clients should use another member for writes and linearizable reads. Empty if there is no such
     * reason, or if the cluster has only one voter.
     */
    default String unavailability() {
        return "";
    }

    /** Whether this member may be falling behind the others, because its backend or its WAL is stalled. */
    default boolean fallsBehind() {
        return false;
    }

    /** Returns the member's heap budget. Keep the result, since the default method creates a new budget each time. */
    default HeapBudget heap() {
        return new HeapBudget(Runtime.getRuntime().maxMemory());
    }

    boolean isLearner();

    /** Returns the agreed cluster version, such as {@code "3.7.0"}; empty until the first leader has set it. */
    String clusterVersion();

    /** Polls all members. {@code done} receives the reports that arrive in time, by member id, on any thread. */
    default void reportOfAll(Consumer<Map<Long, MemberReport>> done) {
        done.accept(Map.of());
    }

    /** Sets the health data to include in this member's {@link MemberReport}. The member does not interpret it. */
    default void publishHealth(ByteString health) {}

    /** Returns the cluster's active alarms, as far as this member knows. */
    List<AlarmMember> alarms();

    /**
     * Returns the etcd error for a proposed write that timed out before it was applied.
     *
     * @param waitedNanos the time since the request was made
     */
    EtcdError timeoutCause(long waitedNanos);

    /** Returns a header with the latest known revision and term, for responses that do not read the store. */
    ResponseHeader header();
}

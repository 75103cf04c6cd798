package io.garboard.client;

import io.garboard.core.service.RequestContext;
import io.garboard.etcd.rpc.AlarmMember;
import java.util.List;

/** Decides which upstream cluster receives requests. The default methods suit one fixed cluster. Thread-safe. */
@FunctionalInterface
public interface ClusterRoute {

    UpstreamEndpoints inUse();

    /** Whether another cluster may take over, so that calls must be checked with {@link #confirmInUse}. */
    default boolean mayChange() {
        return false;
    }

    /**
     * Runs {@code complete} once it is confirmed that no other cluster had taken over from {@code cluster} when this
     * method was called. Otherwise runs {@code retry}.
     */
    default void confirmInUse(RequestContext context, UpstreamEndpoints cluster, Runnable complete, Runnable retry) {
        complete.run();
    }

    /**
     * Handles a write that an alarm rejected. Runs {@code retry} if the alarm was raised to stop writes while another
     * cluster takes over, and otherwise {@code complete}.
     */
    default void confirmAlarm(RequestContext context, UpstreamEndpoints cluster, Runnable complete, Runnable retry) {
        complete.run();
    }

    /** Receives the alarms of the cluster in use after each successful status poll, from one thread at a time. */
    default void observeAlarms(List<AlarmMember> alarms) {}

    default void close() {
        inUse().close();
    }
}

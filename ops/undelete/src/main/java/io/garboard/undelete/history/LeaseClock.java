package io.garboard.undelete.history;

import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.cluster.KeyRange;
import io.garboard.undelete.names.Registry;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;

/** Estimates the time of revisions from the control plane's Leases, which get a timestamp every few seconds. */
public final class LeaseClock {
    /** Matches the control plane's Leases. Others may be renewed from any node, whose clock is less trusted. */
    private static final Pattern CONTROL_PLANE =
            Pattern.compile("(kube-)?apiserver-.*|kube-controller-manager|kube-scheduler");

    private final KeyRange range;

    public LeaseClock(Registry registry) {
        range = registry.directory("leases", "kube-system");
    }

    public KeyRange range() {
        return range;
    }

    /** Returns the renewal time if the row is a control plane Lease. */
    public Optional<Instant> timeOf(KeyValue row) {
        if (!range.contains(row.getKey())
                || !CONTROL_PLANE
                        .matcher(row.getKey().substring(range.start().size()).toStringUtf8())
                        .matches()) {
            return Optional.empty();
        }
        return KubernetesObject.of(row.getValue()).time("spec", "renewTime");
    }
}

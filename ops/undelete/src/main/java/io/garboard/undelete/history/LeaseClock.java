package io.garboard.undelete.history;

import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.cluster.KeyRange;
import io.garboard.undelete.names.Registry;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;

/** Revisions have no time, but the control plane renews its Leases every few seconds, and writes the time into them. */
public final class LeaseClock {
    /** Other Leases may be renewed from any node, whose clock is less trusted. */
    private static final Pattern CONTROL_PLANE =
            Pattern.compile("(kube-)?apiserver-.*|kube-controller-manager|kube-scheduler");

    private final KeyRange range;

    public LeaseClock(Registry registry) {
        range = registry.directory("leases", "kube-system");
    }

    public KeyRange range() {
        return range;
    }

    /** When a row was written, if it is such a renewal. */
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

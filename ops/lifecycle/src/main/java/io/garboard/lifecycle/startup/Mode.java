package io.garboard.lifecycle.startup;

import io.garboard.lifecycle.selfmanaged.Backups;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Who manages the membership. */
public sealed interface Mode {

    /** People do, with etcd's flags. {@code advertisedUrls} is empty if the flags name no real address. */
    record Plain(List<String> advertisedUrls, Map<String, List<String>> initialCluster, boolean authenticatesPeers)
            implements Mode {

        public static final Plain WITHOUT_PEERS = new Plain(List.of(), Map.of(), false);
    }

    /**
     * The members do.
     *
     * @param running tells the source of the goals that the member runs
     * @param expectsLeavers whether a member may leave the cluster when it is stopped
     * @param restart ends the process so that its supervisor starts it again
     */
    record SelfManaged(
            Supplier<ClusterGoal> goals,
            Runnable running,
            BooleanSupplier expectsLeavers,
            Backups backups,
            Consumer<String> restart)
            implements Mode {}
}

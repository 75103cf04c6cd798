package io.garboard.lifecycle.startup;

import io.garboard.core.peer.wire.ManagedMember;
import io.garboard.lifecycle.selfmanaged.Backups;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Who manages the membership. */
public sealed interface Mode {

    /** Nobody does: the process has no peers or backup store to ask. */
    record Isolated() implements Mode {}

    /** People do, with etcd's flags. {@code advertisedUrls} is empty if the flags name no real address. */
    record Plain(
            List<String> advertisedUrls,
            Map<String, List<String>> initialCluster,
            Bootstrap.InitialFlags flags,
            boolean authenticatesPeers,
            Backups backups)
            implements Mode {

        List<ManagedMember> members() {
            return initialCluster.entrySet().stream()
                    .map(member -> ClusterGoal.member(member.getKey(), member.getValue()))
                    .toList();
        }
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

package io.garboard.core.member.state;

import io.garboard.core.apply.ApplyConfig;
import io.garboard.core.auth.AuthConfig;
import io.garboard.core.lease.LessorConfig;
import io.garboard.core.node.NodeConfig;
import io.garboard.core.quota.SpaceConfig;
import io.garboard.core.storage.BufferLimits;
import io.garboard.core.watch.WatchConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A member's configuration.
 *
 * @param clientUrls the advertised client URLs
 * @param fsyncWal false ({@code --unsafe-no-fsync}) skips WAL fsyncs, so a machine crash loses acknowledged writes
 * @param quotaBytes negative for no quota
 * @param readThreads how many threads serve reads that are too large for an event loop
 * @param responseBytes the heap budget for all responses being built; a single one may use three eighths of it
 * @param warnApply a batch that takes longer than this to apply is counted and logged
 * @param space the behaviour at the quota and at the memory limit
 */
public record MemberConfig(
        String name,
        List<String> clientUrls,
        ClusterSettings cluster,
        Path walDirectory,
        boolean fsyncWal,
        long quotaBytes,
        int readThreads,
        long responseBytes,
        Duration warnApply,
        NodeConfig node,
        LessorConfig lease,
        WatchConfig watch,
        BufferLimits buffer,
        ApplyConfig pace,
        SpaceConfig space,
        AuthConfig auth) {

    public MemberConfig {
        clientUrls = List.copyOf(clientUrls);
    }

    /** Returns the request timeout. As in etcd, it allows 5 s for the disk, plus two election timeouts. */
    public long requestMillis() {
        return 5_000 + 2 * node.electionMillis();
    }
}

package io.garboard.conformance.cluster;

import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.PeerLinks;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.SlowDisk;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A fault that no majority survives, so that all writes fail. */
enum Outage {
    MAJORITY_KILLED,
    MAJORITY_PAUSED,
    ALL_ISOLATED,
    ALL_LOSE_LARGE_PACKETS,
    ALL_DISKS_HUNG;

    /** A new leader drops the large entry, and small writes pass until the next one. */
    void sustain(ClusterProcesses cluster) {
        if (this == ALL_LOSE_LARGE_PACKETS) {
            cluster.members().forEach(Fault::proposeLargeEntry);
        }
    }

    /** Returns what ends it. */
    AutoCloseable begin(ClusterProcesses cluster, List<ServerProcess> majority, PeerLinks links) throws IOException {
        List<AutoCloseable> endings = new ArrayList<>(List.of(links::healAll));
        boolean hitsAll = this != MAJORITY_KILLED && this != MAJORITY_PAUSED;
        for (ServerProcess member : hitsAll ? cluster.members() : majority) {
            switch (this) {
                case MAJORITY_KILLED -> {
                    member.kill();
                    endings.add(() -> {
                        member.startWithoutWaiting();
                        links.runs(member.name(), member.handle());
                    });
                }
                case MAJORITY_PAUSED -> {
                    member.pause();
                    endings.add(member::unpause);
                }
                case ALL_ISOLATED -> links.isolate(member.name());
                case ALL_LOSE_LARGE_PACKETS -> links.loseLargePackets(member.name());
                case ALL_DISKS_HUNG -> endings.add(new SlowDisk(member, Duration.ofMinutes(10)));
            }
        }
        return () -> {
            for (AutoCloseable ending : endings) {
                ending.close();
            }
        };
    }
}

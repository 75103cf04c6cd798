package io.garboard.core.node;

import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.task.MemberThreads;
import io.garboard.core.wal.Disk;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A node's external dependencies.
 *
 * @param threads runs the node's loops and prepares WAL files
 * @param clock monotonic nanoseconds
 * @param random randomizes election timeouts
 * @param fsyncDurations observes each WAL fsync ({@code etcd_disk_wal_fsync_duration_seconds})
 * @param peers queried at startup if the WAL's tail is lost
 * @param witness null if the member has none
 */
public record NodeEnvironment(
        MemberThreads threads,
        Disk disk,
        LongSupplier clock,
        RandomGenerator random,
        Transport transport,
        SnapshotSender snapshotSender,
        Leadership.Listener leadershipListener,
        DurationObserver fsyncDurations,
        DurationObserver writeDurations,
        FaultHandler faultHandler,
        PeerPositions peers,
        @Nullable WitnessPort witness) {}

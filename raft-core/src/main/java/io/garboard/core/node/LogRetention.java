package io.garboard.core.node;

import io.garboard.core.raft.MemberProgress;
import io.garboard.core.task.HeapLimit;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.util.List;

/**
 * Decides which WAL entries to keep after the backend has made them durable: a fixed number for slightly lagging
 * members, those that an active follower still needs, and those after a snapshot that a member is about to install.
 * Confined to the Raft loop.
 *
 * <p>Retention for other members is bounded. A member that falls further behind gets a new snapshot.
 */
final class LogRetention {

    /** The limit on entries retained for lagging members. Each takes 20 bytes of heap in the WAL's index. */
    private static final long ENTRIES_FOR_OTHERS = HeapLimit.WAL_ENTRIES.value();
    /**
     * The number of entries after which a new WAL segment is started. Without this limit, the in-memory index of one
     * segment of tiny entries could take too much of a small heap.
     */
    private static final long SEGMENT_ENTRIES_MAX = HeapLimit.WAL_ENTRIES.value();

    /** The factor by which the WAL may exceed its size limit while a follower is receiving a snapshot. */
    private static final int SNAPSHOT_FACTOR = 4;

    private static final long NONE = Long.MAX_VALUE;

    private final NodeConfig.Retention retention;
    private final WriteAheadLog log;
    private final SnapshotSender sender;

    private long durableSeen;
    private long acknowledgedByOthers;
    /** The last entry of the snapshot that some member is about to install. */
    private long snapshotIndex = NONE;

    LogRetention(NodeConfig config, WriteAheadLog log, SnapshotSender sender) {
        this.retention = config.retention();
        this.log = log;
        this.sender = sender;
    }

    /** Returns the highest index that all active followers had acknowledged at the last tick. */
    long acknowledgedByOthers() {
        return acknowledgedByOthers;
    }

    /** @param progress the followers' replication progress; empty unless this member is the leader */
    void dropOldEntries(long durableIndex, List<MemberProgress> progress) throws IOException {
        long needed = neededByFollowers(progress);
        acknowledgedByOthers = needed - 1;
        long snapshot = snapshotIndex(progress);
        if (durableIndex == durableSeen) {
            return;
        }
        durableSeen = durableIndex;
        boolean large = log.sizeBytes() > retention.logBytesMax();
        if (durableIndex - log.firstIndex() <= retention.snapshotCount() && !large) {
            return;
        }
        long floor = durableIndex - ENTRIES_FOR_OTHERS;
        long target = large ? durableIndex : durableIndex - retention.catchUpEntries();
        if (!large) {
            target = Math.min(target, Math.max(floor, needed));
        }
        if (snapshot != NONE && log.sizeBytes() <= SNAPSHOT_FACTOR * retention.logBytesMax()) {
            target = Math.min(target, Math.max(floor, snapshot + 1));
        }
        log.dropBelow(target);
    }

    /**
     * Drops the entries up to {@code purgeIndex} once the backend and the active followers have them, and no snapshot
     * is being sent. Also starts a new segment if the last has too many entries. Call only while no fsync runs.
     */
    void purge(long purgeIndex, long durableIndex, List<MemberProgress> progress) throws IOException {
        log.retryDeletion();
        boolean wanted = purgeIndex >= log.firstIndex() && purgeIndex <= log.lastIndex();
        long start = log.lastSegmentStart();
        if ((wanted && start < purgeIndex) || log.lastIndex() - start > SEGMENT_ENTRIES_MAX) {
            log.startSegment();
        }
        if (wanted && snapshotIndex == NONE) {
            log.dropUpTo(Math.min(durableIndex, neededByFollowers(progress) - 1));
        }
    }

    private static long neededByFollowers(List<MemberProgress> progress) {
        return progress.stream()
                .filter(member -> member.recentlyActive() && member.state() != MemberProgress.State.SNAPSHOT)
                .mapToLong(member -> member.matchIndex() + 1)
                .min()
                .orElse(NONE);
    }

    /**
     * Returns the lowest index of the outgoing snapshots, which is remembered until no follower awaits one. A silent
     * follower counts until its install times out, since it may be restarting to load the snapshot.
     */
    private long snapshotIndex(List<MemberProgress> progress) {
        boolean awaited = progress.stream().anyMatch(member -> member.state() == MemberProgress.State.SNAPSHOT);
        long inUse = sender.lowestIndexInUse();
        if (inUse == NONE && !awaited) {
            snapshotIndex = NONE;
        } else {
            snapshotIndex = Math.min(snapshotIndex, inUse);
        }
        return snapshotIndex;
    }
}

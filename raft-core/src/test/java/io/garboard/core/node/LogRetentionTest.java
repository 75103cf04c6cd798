package io.garboard.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.raft.Entry;
import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.MemberProgress;
import io.garboard.core.raft.MemberProgress.State;
import io.garboard.core.wal.FaultDisk;
import io.garboard.core.wal.WalEnvironment;
import io.garboard.core.wal.WalIdentity;
import io.garboard.core.wal.WalOptions;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class LogRetentionTest {

    private static final long SNAPSHOT_INDEX = 20;

    private final Sender sender = new Sender();

    /** A member that restarts to load its snapshot is silent meanwhile, and would otherwise need the next one. */
    @Test
    void theEntriesAfterASnapshotStayUntilTheLeaderStopsWaitingForItsReceiver() throws IOException {
        try (WriteAheadLog log = WriteAheadLog.create(
                new WalEnvironment(new FaultDisk(), Runnable::run, new SplittableRandom(1), DurationObserver.NONE),
                Path.of("/wal"),
                new WalIdentity(1, 1),
                LogPosition.START,
                new WalOptions(8192, 4096, 2000, true))) {
            LogRetention retention = new LogRetention(NodeConfig.of(1, 1).withRetention(1, 0, 1 << 20), log, sender);
            sender.indexInUse = SNAPSHOT_INDEX;
            writeAndTruncate(log, retention, true, State.SNAPSHOT);
            sender.indexInUse = Long.MAX_VALUE;

            writeAndTruncate(log, retention, false, State.SNAPSHOT);
            assertThat(log.firstIndex()).isBetween(2L, SNAPSHOT_INDEX + 1);

            writeAndTruncate(log, retention, false, State.PROBE);
            assertThat(log.firstIndex()).isGreaterThan(SNAPSHOT_INDEX + 1);
        }
    }

    private static void writeAndTruncate(WriteAheadLog log, LogRetention retention, boolean isActive, State state)
            throws IOException {
        for (int i = 0; i < 50; i++) {
            log.append(List.of(new Entry(log.lastIndex() + 1, 1, EntryType.NORMAL, new byte[1000])), null, true);
        }
        List<MemberProgress> progress = List.of(new MemberProgress(2, false, 0, isActive, 0, state));
        retention.dropOldEntries(log.lastIndex(), progress);
    }

    private static final class Sender implements SnapshotSender {
        private long indexInUse;

        @Override
        public void send(long toMemberId, long term, long atLeastIndex) {}

        @Override
        public long lowestIndexInUse() {
            return indexInUse;
        }
    }
}

package io.garboard.lifecycle.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.backup.BackupFile;
import io.garboard.backup.DirectoryStoreProvider;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.datadir.BackendOpener;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.peer.wire.StagedRestore;
import io.garboard.core.wal.FaultDisk;
import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import io.garboard.lifecycle.startup.StartEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreBackupsTest {

    private static final Instant START = Instant.parse("2020-01-01T00:00:00Z");

    @Test
    void aTimeThatAClockJumpMakesAmbiguousIsRejectedWithTheCause(@TempDir Path directory) throws IOException {
        BackupFile.LineageLabel label = new BackupFile.LineageLabel(7, START);
        long revision = 0;
        for (long seconds : new long[] {0, 20, -3_600}) {
            BackupFile file = new BackupFile(START.plusSeconds(seconds), revision + 1, revision, label, 0);
            Files.write(directory.resolve(file.name()), new byte[1]);
            revision++;
        }
        StoreBackups backups = new StoreBackups(
                DataDir.of(new FaultDisk(), Path.of("/data"), null),
                new DirectoryStoreProvider().open(Map.of("path", directory.toString())),
                Duration.ofSeconds(1),
                new UnusedHost(),
                new StartEnvironment(() -> 0, () -> START, new Random(1), Runnable::run));

        String reason = backups.list(new ClusterGoal.Restore("a", START.plusSeconds(10), 0, ""))
                .impossible();

        assertThat(reason).contains("a clock jumped", "to-revision 1").doesNotContain("add a timeline");
    }

    private static final class UnusedHost implements StoreBackups.Host {
        @Override
        public BackendOpener backends(String backend) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void checkKeys(EncryptionState state) {
            throw new UnsupportedOperationException();
        }

        @Override
        public StagedRestore stageWhileRunning(Path scratch, StoreBackups.Staging staging) {
            throw new UnsupportedOperationException();
        }
    }
}

package io.garboard.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backups together with everything that they meet: writes, leases, users, alarms, compaction, encryption changes, leader
 * changes, upgrades, restores, cloned and emptied clusters, and a store that fails, loses files or is shared. Each
 * restore gives the model's state or an error that names the gap.
 *
 * <p>{@code -Dseeds=N} runs more seeds, {@code -Dseed=N} starts at another.
 */
class BackupModelTest {
    private static final long FIRST = Long.getLong("seed", 1);
    private static final int SEEDS =
            Integer.getInteger("seeds", Long.getLong("seed") != null ? 1 : Boolean.getBoolean("thorough") ? 100 : 10);

    @Test
    void aRestoreGivesBackWhatWasThereOrSaysWhy(@TempDir Path directory) throws Exception {
        Map<String, Integer> tally = new TreeMap<>();
        for (long seed = FIRST; seed < FIRST + SEEDS; seed++) {
            try {
                new ModelRun(seed, Files.createDirectory(directory.resolve("seed-" + seed)), tally).run();
            } catch (AssertionError | Exception e) {
                throw new AssertionError(
                        "replay: mvn -pl :backup -am test -Dtest=BackupModelTest -Dsurefire.failIfNoSpecifiedTests=false -Dseed="
                                + seed,
                        e);
            }
            if (seed % 100 == 0) {
                System.out.println("up to seed " + seed + ": " + tally);
            }
        }
        if (SEEDS >= 100) {
            assertThat(tally)
                    .containsKeys(
                            "restores",
                            "restores inside a file",
                            "clones",
                            "gaps",
                            "refusals",
                            "unreadable chains",
                            "last states kept");
        }
    }
}

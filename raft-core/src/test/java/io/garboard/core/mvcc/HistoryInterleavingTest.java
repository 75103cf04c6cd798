package io.garboard.core.mvcc;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.garboard.core.task.Race;
import org.junit.jupiter.api.Test;

class HistoryInterleavingTest {

    @Test
    void aWatcherSkipsNoRevisionThatAnInstalledSnapshotHasForgotten() throws Exception {
        Race.explore(Install.class, 500);
    }

    public static final class Install extends Race {
        public Install() {
            KeyIndex index = new KeyIndex();
            index.finishLoading(100, -1);
            KeyIndex installed = new KeyIndex();
            installed.finishLoading(200, 150);
            StoredHistory history = new StoredHistory(null, index, 0);
            KeyRange range = KeyRange.single(new byte[] {1});
            together(() -> index.replace(installed), () -> assertTrue(history.skipQuiet(90, range) <= 101));
        }
    }
}

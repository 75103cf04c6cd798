package io.garboard.core.restore;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.row.Revision;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LatestRowsTest {

    /** More keys than the table begins with room for. */
    @Test
    void tracksTheLatestRowOfEachKey(@TempDir Path directory) throws IOException {
        LatestRows rows = new LatestRows(directory);
        SplittableRandom random = new SplittableRandom(1);
        Map<String, byte[]> latest = new HashMap<>();
        Map<String, byte[]> before = new HashMap<>();
        for (long revision = 2; revision < 200_000; revision++) {
            String key = "key" + random.nextInt(120_000);
            int sub = random.nextInt(3);
            byte[] row = random.nextInt(4) == 0 ? Revision.tombstoneKey(revision, sub) : Revision.key(revision, sub);
            byte[] old = latest.put(key, row);
            assertThat(rows.put(key.getBytes(US_ASCII), row))
                    .isEqualTo(old == null || Revision.isTombstone(old) ? null : old);
            if (old != null) {
                before.put(key, old);
            }
        }
        latest.forEach((key, row) ->
                assertThat(rows.isKept(key.getBytes(US_ASCII), row)).as(key).isEqualTo(!Revision.isTombstone(row)));
        before.forEach((key, row) ->
                assertThat(rows.isKept(key.getBytes(US_ASCII), row)).as(key).isFalse());
        assertThat(directory).isEmptyDirectory();
    }
}

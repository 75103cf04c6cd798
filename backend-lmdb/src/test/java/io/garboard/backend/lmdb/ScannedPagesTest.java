package io.garboard.backend.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import jnr.ffi.Pointer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a data file has in the memory of this process, as the system counts it. */
@EnabledOnOs(OS.LINUX)
class ScannedPagesTest {

    private static final int ROWS = 40_000;
    private static final int VALUE_BYTES = 4_000;
    private static final long FILE_KIB_MIN = ROWS * 4L;
    private static final long RESIDENT_KIB_MAX = FILE_KIB_MIN / 3;

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    private long residentKib() throws IOException {
        long sum = 0;
        boolean isOurs = false;
        for (String line : Files.readAllLines(Path.of("/proc/self/smaps"))) {
            if (line.startsWith("Rss:")) {
                sum += isOurs ? Long.parseLong(line.replaceAll("\\D", "")) : 0;
            } else if (line.matches("[0-9a-f]+-[0-9a-f]+ .*")) {
                isOurs = line.contains(directory.toString()) && !line.endsWith("-lock");
            }
        }
        return sum;
    }

    @ParameterizedTest
    @ValueSource(ints = {4 << 10, 16 << 10, 64 << 10})
    void releasesFromThePageOfTheKernelThatHoldsTheFirstRow(int pageBytes) {
        long map = 1L << 40;
        long firstPage = map + 3L * pageBytes;
        long row = firstPage + pageBytes - 100;
        List<Long> released = new ArrayList<>();
        ScannedPages pages = new ScannedPages(() -> new SystemMemory.Memory() {
            @Override
            public int mincore(Pointer address, long length, byte[] resident) {
                throw new UnsupportedOperationException();
            }

            @Override
            public int madvise(Pointer address, long length, int advice) {
                released.addAll(List.of(address.address(), address.address() + length));
                return 0;
            }

            @Override
            public int getpagesize() {
                return pageBytes;
            }
        });
        ScannedPages.Scan scan = new ScannedPages.Scan();
        NativeBytes bytes = new NativeBytes();
        bytes.pointAt(row, 16 << 20);
        scan.add(bytes);
        pages.add(scan);
        assertThat(released).containsExactly(firstPage, row + (16 << 20));
    }

    @Test
    void whoWalksThroughAFileDoesNotKeepItInMemory() throws Exception {
        Map<String, String> eager = Map.of("reclaim-min-free-bytes", "1000000", "reclaim-min-free-percent", "10");
        try (StateMachineStorage storage = Opened.open(directory, eager)) {
            Opened.putRevisions(storage, 0, ROWS, VALUE_BYTES);
            assertThat(storage.size().allocatedBytes() >> 10).isGreaterThan(FILE_KIB_MIN);
            try (ReadView view = storage.openReadView()) {
                assertThat(Opened.rows(view, Opened.KEY)).hasSize(ROWS);
            }
            assertThat(residentKib()).as("after a scan").isLessThan(RESIDENT_KIB_MAX);
            for (int i = 0; i < ROWS; i += 2_000) {
                // Every tenth stays.
                for (int j = i; j < i + 2_000; j += 10) {
                    Opened.deleteRevisions(storage, j + 1, j + 10);
                }
            }
            assertThat(residentKib()).as("after deletions").isLessThan(RESIDENT_KIB_MAX);
            assertThat(storage.reclaimSpace(1 << 20)).isPositive();
            assertThat(residentKib()).as("after a copy").isLessThan(RESIDENT_KIB_MAX);
            try (ReadView view = storage.openReadView()) {
                assertThat(Opened.rows(view, Opened.KEY)).hasSize(ROWS / 10);
            }
        }
    }
}

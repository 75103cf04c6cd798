package io.garboard.core.wal;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.raft.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ZeroFillerTest {

    @Test
    void zerosAreWrittenPageByPageToKeepLaterFsyncsSmall() throws IOException {
        Recorder file = new Recorder();
        ZeroFiller.write(file, 5000, (2 << 20) + 7);
        long at = 5000;
        for (long[] write : file.writes) {
            assertThat(write[0]).isEqualTo(at);
            at += write[1];
            assertThat((at - 1) / 4096).as("a write lies in one page").isEqualTo(write[0] / 4096);
        }
        assertThat(at).isEqualTo((2 << 20) + 7);
    }

    @Test
    void anAppendWritesEachBlockWholeTheFirstTime() throws IOException {
        Recorder file = new Recorder();
        Segment segment = new Segment(
                WalFixture.DIRECTORY, file, new Segment.Header(1, WalFixture.IDENTITY, LogPosition.START, 0, false, 1));
        SplittableRandom random = new SplittableRandom(1);
        ByteBuffer staging = ByteBuffer.allocate(32 << 10);
        long cachedEnd = 4096;
        for (int index = 1; index < 300; index++) {
            long start = segment.end();
            int bytes = segment.append(
                    WalFixture.entries(index, index, 1, random.nextInt(1 << random.nextInt(15))),
                    WalFixture.state(1, 0),
                    LogPosition.START,
                    staging);

            assertThat(segment.end()).isEqualTo(start + bytes);
            assertThat(ZeroFiller.isAllZero(staging, bytes, staging.limit())).isTrue();
            cachedEnd = Math.max(cachedEnd, start + file.writes.get(index - 1)[1]);
            assertThat(cachedEnd % 4096).isZero();
        }
    }

    /** Notes where each write went, and how long it was. */
    private static final class Recorder implements DiskFile {
        private final List<long[]> writes = new ArrayList<>();

        @Override
        public long size() {
            return 64 << 20;
        }

        @Override
        public int read(ByteBuffer target, long position) {
            return 0;
        }

        @Override
        public void write(ByteBuffer source, long position) {
            writes.add(new long[] {position, source.remaining()});
            source.position(source.limit());
        }

        @Override
        public void fsync() {}

        @Override
        public void close() {}
    }
}

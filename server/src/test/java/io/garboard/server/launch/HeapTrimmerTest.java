package io.garboard.server.launch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapTrimmerTest {

    private final HeapTrimmer trimmer = new HeapTrimmer();

    @Test
    void aHeapIsTrimmedOnceAfterEachLoad() {
        assertThat(trimmer.isDue(50, 200, true, false)).as("under load").isFalse();
        assertThat(trimmer.isDue(51, 200, true, false)).isTrue();
        assertThat(trimmer.isDue(52, 40, true, false)).as("trimmed").isFalse();
        assertThat(trimmer.isDue(90, 150, true, false)).as("under load again").isFalse();
        assertThat(trimmer.isDue(90, 150, true, false)).isTrue();
    }

    @Test
    void aHeapThatIsFullOfDataIsNotCollectedOverAndOver() {
        assertThat(trimmer.isDue(0, 2000, true, false)).isTrue();
        assertThat(trimmer.isDue(1, 2000, true, false)).isFalse();
        assertThat(trimmer.isDue(1, 2100, true, false)).isFalse();
    }

    @Test
    void aLongPauseIsNotWorthIt() {
        assertThat(trimmer.isDue(0, 2000, false, false)).isFalse();
    }

    @Test
    void aBusyHeapIsTrimmedOnceIfItHasSlack() {
        HeapTrimmer busy = new HeapTrimmer();

        assertThat(busy.isDue(100, 800L << 20, true, false)).isFalse();
        assertThat(busy.isDue(200, 800L << 20, true, true)).isTrue();
        assertThat(busy.isDue(300, 800L << 20, true, true)).isFalse();
    }
}

package io.garboard.server.launch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapTrimmerTest {

    private final HeapTrimmer trimmer = new HeapTrimmer();

    @Test
    void aHeapIsTrimmedOnceAfterEachLoad() {
        assertThat(trimmer.isDue(50, 200, true)).as("under load").isFalse();
        assertThat(trimmer.isDue(51, 200, true)).isTrue();
        assertThat(trimmer.isDue(52, 40, true)).as("trimmed").isFalse();
        assertThat(trimmer.isDue(90, 150, true)).as("under load again").isFalse();
        assertThat(trimmer.isDue(90, 150, true)).isTrue();
    }

    @Test
    void aHeapThatIsFullOfDataIsNotCollectedOverAndOver() {
        assertThat(trimmer.isDue(0, 2000, true)).isTrue();
        assertThat(trimmer.isDue(1, 2000, true)).isFalse();
        assertThat(trimmer.isDue(1, 2100, true)).isFalse();
    }

    @Test
    void aLongPauseIsNotWorthIt() {
        assertThat(trimmer.isDue(0, 2000, false)).isFalse();
    }
}

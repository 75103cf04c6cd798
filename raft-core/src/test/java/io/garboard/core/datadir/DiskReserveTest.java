package io.garboard.core.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DiskReserveTest {

    /** The manual's pages on backups name most of these figures. */
    @Test
    void jobsGiveWayInTheOrderOfTheTable() {
        assertThat(Stream.of(DiskReserve.values()).map(reserve -> reserve.bytes() >> 20))
                .containsExactly(256L, 192L, 128L, 80L, 64L, 32L);
    }
}

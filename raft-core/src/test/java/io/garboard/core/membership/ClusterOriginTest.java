package io.garboard.core.membership;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterOriginTest {

    @ParameterizedTest(name = "{3}")
    @CsvSource({
        "0-0, d-a, false, a joining member or an earlier release",
        "d-0, d-0, false, the same restore",
        "d-0, d-a, false, the same restore started late",
        "0-a, d-a, false, the same restore by an earlier release",
        "d-0, e-0, true, different restores",
        "d-a, d-b, true, the same restore run twice",
        "0-a, 0-b, true, founded twice",
        "d-0, 0-a, true, a restore beside the original cluster"
    })
    void conflicts(String one, String other, boolean expected, String description) {
        ClusterOrigin left = ClusterOrigin.parse(one);
        ClusterOrigin right = ClusterOrigin.parse(other);

        assertThat(left.conflictsWith(right)).as(description).isEqualTo(expected);
        assertThat(right.conflictsWith(left)).as(description).isEqualTo(expected);
    }

    @Test
    void textRoundTrips() {
        ClusterOrigin origin = new ClusterOrigin(-1, Long.MIN_VALUE);

        assertThat(ClusterOrigin.parse(origin.toString())).isEqualTo(origin);
        assertThat(ClusterOrigin.parse("1-10000000000000000")).isEqualTo(ClusterOrigin.UNKNOWN);
    }
}

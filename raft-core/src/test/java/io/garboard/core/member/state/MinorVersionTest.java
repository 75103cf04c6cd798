package io.garboard.core.member.state;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What is a version, as a real etcd 3.5.30 answered. */
class MinorVersionTest {

    @ParameterizedTest
    @ValueSource(strings = {"3.4", "3.4.0", "3.4.9", "3.4.0-rc.1", "3.4.0+x", "03.4", "3.4.0-", "3.4.01"})
    void patchNumberIsOptional(String text) {
        assertThat(MinorVersion.parse(text)).isEqualTo(new MinorVersion(3, 4));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "3",
                "3.",
                "3.x",
                "v3.4",
                " 3.4",
                "+3.4",
                "3.-4",
                "3.4.",
                "3.4. 0",
                "3.4-rc.1",
                "3.4.0.0",
                "3.4.0-a_b"
            })
    void malformedVersionsAreRejected(String text) {
        assertThat(MinorVersion.parse(text)).isNull();
    }

    @Test
    void numbersAreCompared() {
        MinorVersion ninth = MinorVersion.of("3.9.1");
        MinorVersion tenth = MinorVersion.of("3.10.0");
        assertThat(ninth).isLessThan(tenth);
        assertThat(ninth.isRightBefore(tenth)).isTrue();
        assertThat(ninth.isRightBefore(ninth)).isFalse();
        assertThat(ninth.isRightBefore(MinorVersion.of("4.10.0"))).isFalse();
        assertThat(tenth).hasToString("3.10.0");
    }
}

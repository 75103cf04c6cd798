package io.garboard.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SpellingsTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-12-17T12:00:00Z",
                " 2026-12-17t12:00:00.000z\n",
                "2026-12-17 12:00:00+00:00",
                "2026-12-17T13:00:00+0100",
                "2026-12-17 06:30:00 -0530",
                "2026-12-17 14:00:00+02",
                "2026-12-17T13:00+01:00",
                "2026-12-17T12:00:00,000000000+00:00",
                "2026-12-17 12:00:00 UTC"
            })
    void parsesValidTimes(String text) {
        assertThat(Times.parse(text)).contains(Instant.parse("2026-12-17T12:00:00Z"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "2026-12-17",
                "2026-12-17T12:00:00",
                "2026-12-17 12:00:00 CST",
                "2026-02-30T12:00:00Z",
                "12/11/2026 12:00Z",
                "1797508800"
            })
    void rejectsInvalidTimes(String text) {
        assertThat(Times.parse(text)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"20", "0000000020", " 20\n", "+20", "2_0", "2e+01", "0x14", "0o24", "0b10100"})
    void parsesValidRevisions(String text) {
        assertThat(Revisions.parse(text)).hasValue(20);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "-1", "2.5", "20.000", "20,000", "20k", "99999999999999999999", "1e999999999"})
    void rejectsInvalidRevisions(String text) {
        assertThat(Revisions.parse(text)).isEmpty();
    }

    @Test
    void parsesValidLists() {
        assertThat(CommaLists.parse(" a b,\n/c,,[::1]:2379,[::1]")).containsExactly("a b", "/c", "[::1]:2379", "[::1]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/a /b", "a\nb", "[/a, /b]", "[\"a\"]"})
    void rejectsInvalidLists(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> CommaLists.parse(text));
    }
}

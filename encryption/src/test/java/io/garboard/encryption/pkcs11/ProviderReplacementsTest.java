package io.garboard.encryption.pkcs11;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ProviderReplacementsTest {

    private final ProviderReplacements replacements = new ProviderReplacements();

    @Test
    void aTokenThatFailsTenCallsASecondIsTriedAnewEveryFewMinutes() {
        long inAnHour = LongStream.range(0, 36_000)
                .filter(call -> replacements.take(MILLISECONDS.toNanos(100 * call), false))
                .count();

        assertThat(inAnHour).isBetween(12L, 25L);
    }

    @Test
    void eachNewOutageGetsAProviderAtOnce() {
        for (int minute = 0; minute < 100; minute++) {
            assertThat(replacements.take(MINUTES.toNanos(minute), true)).isTrue();
        }
    }
}

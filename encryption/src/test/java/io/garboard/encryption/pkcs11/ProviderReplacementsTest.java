package io.garboard.encryption.pkcs11;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ProviderReplacementsTest {

    private final ProviderReplacements replacements = new ProviderReplacements();

    @Test
    void aTokenThatFailsTenCallsASecondIsTriedAnewEveryFewMinutes() {
        long inAnHour = LongStream.range(0, 36_000)
                .filter(call -> replacements.take(MILLISECONDS.toNanos(100 * call)))
                .count();

        assertThat(inAnHour).isBetween(12L, 25L);
    }

    @Test
    void eachNewOutageGetsAProviderAtOnce() {
        for (int hour = 0; hour < 100; hour++) {
            assertThat(replacements.take(HOURS.toNanos(hour))).isTrue();
            assertThat(replacements.take(HOURS.toNanos(hour))).isTrue();
        }
    }
}

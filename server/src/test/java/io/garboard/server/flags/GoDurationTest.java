package io.garboard.server.flags;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GoDurationTest {

    private static final long SECOND = 1_000_000_000;
    private static final long MINUTE = 60 * SECOND;

    @ParameterizedTest
    @CsvSource({
        "0,PT0S",
        "0s,PT0S",
        "5s,PT5S",
        "100ms,PT0.1S",
        "1.5h,PT1H30M",
        "2h0m0s,PT2H",
        "1h1m1s,PT1H1M1S",
        "10us,PT0.00001S",
        "10µs,PT0.00001S",
        "7ns,PT0.000000007S",
        "-1m,PT-1M",
        "+.5s,PT0.5S",
        "1.s,PT1S",
    })
    void reads(String text, Duration expected) throws FlagException {
        assertThat(GoLiterals.parseDuration(text)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "5", "s", "5 s", "1h 2m", "1w", "--1s", "1s2", "PT5S", "99999999999h", "1s-1s"})
    void refuses(String text) {
        assertThatThrownBy(() -> GoLiterals.parseDuration(text)).hasMessage("parse error");
    }

    @ParameterizedTest
    @CsvSource({
        "PT0S,0s",
        "PT5S,5s",
        "PT0.1S,100ms",
        "PT2H,2h0m0s",
        "PT1M,1m0s",
        "PT90M,1h30m0s",
        "PT1.5S,1.5s",
        "PT0.0000015S,1.5µs",
        "PT0.000000001S,1ns",
        "PT-1M,-1m0s",
        "PT60.5S,1m0.5s",
    })
    void writes(Duration duration, String expected) {
        assertThat(format(duration)).isEqualTo(expected);
    }

    @Test
    void durationsRoundTripThroughFormatAndParse() throws FlagException {
        SplittableRandom random = new SplittableRandom(Long.getLong("seed", 1));
        for (int i = 0; i < 10_000; i++) {
            Duration duration = Duration.ofNanos(random.nextLong(1L << random.nextInt(1, 63)));
            assertThat(GoLiterals.parseDuration(format(duration)))
                    .as("-Dseed=%d", Long.getLong("seed", 1))
                    .isEqualTo(duration);
        }
    }

    /** Writes {@code duration} as Go prints it: {@code 2h0m0s}, {@code 1m0s}, {@code 5s}, {@code 100ms}, {@code 0s}. */
    private static String format(Duration duration) {
        if (duration.isNegative()) {
            return "-" + format(duration.negated());
        }
        long nanos = duration.toNanos();
        if (nanos < SECOND) {
            return belowOneSecond(nanos);
        }
        StringBuilder text = new StringBuilder();
        if (duration.toHours() > 0) {
            text.append(duration.toHours()).append('h');
        }
        if (duration.toMinutes() > 0) {
            text.append(duration.toMinutesPart()).append('m');
        }
        long restNanos = nanos % MINUTE;
        return text.append(decimal(restNanos, SECOND)).append('s').toString();
    }

    private static String belowOneSecond(long nanos) {
        if (nanos == 0) {
            return "0s";
        }
        if (nanos < 1_000L) {
            return nanos + "ns";
        }
        return nanos < 1_000_000L ? decimal(nanos, 1_000L) + "µs" : decimal(nanos, 1_000_000L) + "ms";
    }

    private static String decimal(long nanos, long unitNanos) {
        BigDecimal value = BigDecimal.valueOf(nanos).divide(BigDecimal.valueOf(unitNanos));
        return value.signum() == 0 ? "0" : value.stripTrailingZeros().toPlainString();
    }
}

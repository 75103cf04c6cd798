package io.garboard.server.logging;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class RepeatFilterTest {

    private final AtomicLong now = new AtomicLong();
    private final RepeatFilter filter = new RepeatFilter(now::get);
    private final LoggerContext context = new LoggerContext();

    private boolean passes(String pattern, @Nullable Throwable thrown) {
        LoggingEvent event = new LoggingEvent(
                "", context.getLogger("io.garboard.Some"), Level.WARN, pattern, thrown, new Object[] {now.get()});
        return filter.decide(event) == FilterReply.NEUTRAL;
    }

    private int passing(int lines, String pattern, @Nullable Throwable thrown) {
        int passed = 0;
        for (int i = 0; i < lines; i++) {
            passed += passes(pattern, thrown) ? 1 : 0;
        }
        return passed;
    }

    @Test
    void onlyTheFirstSimilarLinesPassInEachInterval() {
        assertThat(passing(1_000, "{} pings too often", null)).isEqualTo(RepeatFilter.LINES);
        assertThat(passing(1_000, "another {}", null)).isEqualTo(RepeatFilter.LINES);
        now.addAndGet(RepeatFilter.INTERVAL_NANOS);
        assertThat(passing(1_000, "{} pings too often", null)).isEqualTo(RepeatFilter.LINES);
    }

    @Test
    void aStackTraceIsWrittenOnceAnIntervalForEachPlace() {
        Exception one = new IllegalStateException("one");
        Exception other = new IllegalStateException("other");
        assertThat(passing(10, "unexpected", one)).isOne();
        assertThat(passing(10, "unexpected", other)).isOne();
        now.addAndGet(RepeatFilter.INTERVAL_NANOS);
        assertThat(passing(10, "unexpected", one)).isOne();
    }
}

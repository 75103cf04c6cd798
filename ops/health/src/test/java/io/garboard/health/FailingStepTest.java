package io.garboard.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FailingStepTest {
    private long seconds;
    private final FailingStep step = new FailingStep("A step", () -> TimeUnit.SECONDS.toNanos(seconds));

    private List<Problem> fail(int times, int everySeconds) {
        for (int i = 0; i < times; i++) {
            seconds += everySeconds;
            step.failed(new IOException("disk"));
        }
        List<Problem> found = new ArrayList<>();
        step.run(found::add);
        return found;
    }

    @Test
    void onlyUninterruptedFailuresAreReported() {
        assertThat(fail(10, 20)).isEmpty();
        assertThat(fail(29, 1)).isEmpty();
        assertThat(fail(1, 1)).extracting(Problem::text).containsExactly("A step keeps failing");
        seconds += 10;
        assertThat(fail(0, 0)).isEmpty();
    }
}

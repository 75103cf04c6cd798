package io.garboard.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.console.wire.Finding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ProblemListTest {
    private long seconds = 100;
    private final ProblemList list =
            new ProblemList("m1", () -> Instant.ofEpochSecond(seconds), () -> TimeUnit.SECONDS.toNanos(seconds));

    private void after(long passed, Problem... found) {
        seconds += passed;
        list.update(List.of(found));
    }

    @Test
    void anElectionIsNoProblemAndAnOutageDatesFromItsStart() {
        Problem leaderless = ProblemCode.NO_QUORUM.of("no leader");
        after(0, leaderless);
        after(1);
        after(1, leaderless);
        after(2, leaderless);
        assertThat(list.findings()).isEmpty();

        after(1, ProblemCode.NO_QUORUM.of("m2 is missing"), leaderless);
        assertThat(list.outages())
                .singleElement()
                .returns(102_000L, Finding::getSinceMillis)
                .returns("m2 is missing", Finding::getText);

        after(1);
        assertThat(list.has(ProblemCode.NO_QUORUM)).isFalse();
    }

    @Test
    void manyOfOneKindHideNoOther() {
        List<Problem> found = new ArrayList<>(List.of(ProblemCode.DISK_SLOW.of("slow")));
        for (int i = 0; i < 1_000; i++) {
            found.add(ProblemCode.WRITES_REFUSED.of("x".repeat(5_000)).about("tenant" + i));
        }
        list.update(found);

        assertThat(list.findings())
                .allMatch(finding -> finding.getText().length() < 1_100)
                .extracting(Finding::getCode)
                .hasSize(11)
                .startsWith("writes_refused")
                .endsWith("disk_slow");
        assertThat(list.outages()).isEmpty();
    }

    @Test
    void theManualHasEveryCodeWithItsSeverityAndRunbook() throws IOException {
        List<String> rows = Files.readAllLines(Path.of("../../docs/problems.md"));
        for (ProblemCode code : ProblemCode.values()) {
            String start = "| [`" + code.code() + "`](" + code.runbook() + ") | " + code.severity() + " |";
            assertThat(rows).as(start).anyMatch(row -> row.startsWith(start));
        }
    }
}

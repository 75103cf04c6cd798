package io.garboard.console.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.console.wire.Fact;
import io.garboard.console.wire.MemberHealth;
import io.garboard.console.wire.OverviewResponse;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FactsTest {

    private static Map<String, String> facts(MemberHealth writer, int voters, int reachable) {
        OverviewResponse.Builder overview = OverviewResponse.newBuilder();
        new Facts(name -> Map.of(), true, () -> writer, () -> Instant.EPOCH).addTo(overview, 0, voters, reachable);
        return overview.getFactsList().stream().collect(Collectors.toMap(Fact::getName, Fact::getText));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "1 | 1 | tolerates no failure, with 1 voter",
                "2 | 2 | tolerates no failure, with 2 voters",
                "3 | 3 | tolerates 1 failure, with 3 voters",
                "3 | 1 | tolerates no failure, with 1 of 3 voters",
                "4 | 4 | tolerates 1 failure, with 4 voters",
                "5 | 5 | tolerates 2 failures, with 5 voters",
                "5 | 4 | tolerates 1 failure, with 4 of 5 voters"
            })
    void redundancyCountsOnlyReachableVoters(int voters, int reachable, String text) {
        assertThat(facts(MemberHealth.getDefaultInstance(), voters, reachable)).containsEntry("redundancy", text);
    }

    @Test
    void aWriterWithoutABackupSaysSo() {
        assertThat(facts(MemberHealth.newBuilder().setLacksBackup(true).build(), 1, 1)
                        .get("backup"))
                .startsWith("missing:");
    }
}

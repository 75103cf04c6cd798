package io.garboard.console.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.console.wire.Fact;
import io.garboard.console.wire.MemberHealth;
import io.garboard.console.wire.OverviewResponse;
import io.garboard.core.service.MetricNames;
import io.garboard.core.service.WitnessStatus;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FactsTest {

    private static Map<String, String> facts(MemberHealth writer, int voters, int reachable) {
        return facts(writer, voters, reachable, new Facts.Witnessed(WitnessStatus.OFF, 0));
    }

    @ParameterizedTest
    @CsvSource({
        "READY,2,2,1 failure",
        "READY,2,1,no failure",
        "READY,1,2,no failure",
        "ALONE,2,0,no failure",
        "UNUSABLE,2,2,no failure"
    })
    void twoVotersTolerateAFailureOnlyIfBothHaveTheWitness(
            WitnessStatus.State state, int reachable, int ready, String tolerated) {
        var witness = new Facts.Witnessed(new WitnessStatus(state, "m2", ""), ready);

        assertThat(facts(MemberHealth.getDefaultInstance(), 2, reachable, witness)
                        .get("redundancy"))
                .startsWith("tolerates " + tolerated);
    }

    private static Map<String, String> facts(MemberHealth writer, int voters, int reachable, Facts.Witnessed witness) {
        OverviewResponse.Builder overview = OverviewResponse.newBuilder();
        new Facts(_ -> Map.of(), true, () -> writer, () -> Instant.EPOCH)
                .addTo(overview, 0, voters, reachable, witness);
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

    /** Members that wait for a later history respond, and may have a usable witness, but take no write. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void votersWithoutALeaderTolerateNoFailure(int voters) {
        OverviewResponse.Builder overview = OverviewResponse.newBuilder();
        var witness = new Facts.Witnessed(new WitnessStatus(WitnessStatus.State.READY, "m2", ""), 2);

        new Facts(
                        name -> name.equals(MetricNames.HAS_LEADER) ? Map.of(Map.of(), 0.0) : Map.of(),
                        true,
                        MemberHealth::getDefaultInstance,
                        () -> Instant.EPOCH)
                .addTo(overview, 0, voters, voters, witness);

        assertThat(overview.getToleratedFailures()).isZero();
    }

    @Test
    void aWriterWithoutABackupSaysSo() {
        assertThat(facts(MemberHealth.newBuilder().setLacksBackup(true).build(), 1, 1)
                        .get("backup"))
                .startsWith("missing:");
    }
}

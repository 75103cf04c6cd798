package io.garboard.lifecycle.selfmanaged;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.cluster.ClusterMember;
import java.util.List;
import org.junit.jupiter.api.Test;

class SpentSettingsTest {

    private static final ClusterGoal TWO = new ClusterGoal(
            List.of(ClusterGoal.member("m1", List.of("https://m1")), ClusterGoal.member("m2", List.of("https://m2"))),
            true,
            true,
            null,
            null);

    private final SpentSettings settings = new SpentSettings();

    private static ClusterMember member(long id, String name) {
        return new ClusterMember(id, name, List.of("https://m" + id), List.of(), false);
    }

    @Test
    void aListedMemberThatTheClusterLacksIsReportedAtOnce() {
        settings.update(TWO, List.of(), List.of(member(2, "m2")), 0);
        assertThat(settings.problems())
                .singleElement()
                .matches(problem -> problem.text().contains("[m1]"));

        settings.update(TWO, List.of(), List.of(member(1, "m1"), member(2, "m2")), 1);
        assertThat(settings.problems()).isEmpty();
    }

    @Test
    void aMemberThatIsJoiningIsNotMissing() {
        settings.update(TWO, List.of(), List.of(member(1, ""), member(2, "m2")), 0);
        assertThat(settings.problems()).isEmpty();
    }
}

package io.garboard.lifecycle.selfmanaged;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.lifecycle.selfmanaged.ClusterGoal.ContinueFrom;
import io.garboard.lifecycle.selfmanaged.ClusterGoal.Restore;
import java.util.List;
import org.junit.jupiter.api.Test;

class DecisionTest {

    private static Restore restore(String id) {
        return new Restore(id, null, 7, "");
    }

    @Test
    void idsThatLookLikeNumbersDiffer() {
        List<String> recorded = List.of(restore("12e45678").decision().marker());
        assertThat(restore("12e45678").isPending(recorded)).isFalse();
        assertThat(restore("34e56789").isPending(recorded)).isTrue();
    }

    @Test
    void anIdThatWasRecordedAsInfinityStaysSpent() {
        List<String> done =
                List.of("restore-Infinity", restore("Infinity").values().marker());
        assertThat(restore("12e45678").isPending(done)).isFalse();
        assertThat(restore("12E45678").values().isIn(done)).isTrue();
        assertThat(restore("-12e45678").isPending(List.of("restore--Infinity"))).isFalse();
        assertThat(restore("12e45678")
                        .isPending(List.of(restore("Infinity").rejection().marker())))
                .isFalse();
        assertThat(new ContinueFrom("12e45678", "m1").decision().isIn(List.of("continue-from-Infinity")))
                .isTrue();
        assertThat(restore("12e45678").ownSpelling("Infinity")).isEqualTo("12e45678");
        assertThat(restore("12e45678").ownSpelling("34e56789")).isEqualTo("34e56789");

        Restore other = new Restore("34e56789", null, 8, "");
        assertThat(other.decision().hadOtherValues(other.values(), done))
                .as("is reported")
                .isTrue();
        for (String id : List.of("12e3", "012e45678", "12e45678a", "a12e45678", "Infinity1")) {
            assertThat(restore(id).isPending(done)).as(id).isTrue();
        }
    }
}

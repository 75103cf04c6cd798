package io.garboard.core.member.services;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.NoRows;
import io.garboard.core.membership.ClusterMembership;
import io.garboard.core.membership.CommandFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** All voters have started; some are not reached by the first one, which is asked. */
class ReconfigurationChecksTest {

    private static final long NOW = TimeUnit.HOURS.toNanos(1);

    private static ReconfigurationChecks checks(int voters, int healthy, long healthySinceNanos) {
        ClusterMembership cluster = new ClusterMembership(new NoRows(), CommandFormat.BASE);
        for (int id = 1; id <= voters; id++) {
            cluster.put(new ClusterMember(id, "m" + id, List.of(), List.of(), false));
        }
        return new ReconfigurationChecks(true, 1, cluster, id -> id <= healthy ? healthySinceNanos : 0, () -> NOW);
    }

    @ParameterizedTest(name = "{1} of {0} work: {2}")
    @CsvSource({
        "1, 1, true",
        "2, 2, true",
        "2, 1, false",
        "3, 3, true",
        "3, 2, false",
        "4, 3, true",
        "4, 2, false",
        "5, 4, true",
        "5, 3, false",
        "7, 5, true",
        "7, 4, false",
    })
    void addingAMemberNeedsAHealthyMajorityOfTheEnlargedCluster(int voters, int healthy, boolean allowed) {
        ReconfigurationChecks checks = checks(voters, healthy, 1);
        EtcdError expected = allowed ? null : EtcdError.UNHEALTHY;
        assertThat(checks.add(false)).isEqualTo(expected);
        assertThat(checks.add(true)).as("a learner").isEqualTo(expected);
    }

    @Test
    void recentlyReconnectedMemberDoesNotCountAsHealthy() {
        assertThat(checks(3, 3, NOW - TimeUnit.SECONDS.toNanos(4)).add(true)).isEqualTo(EtcdError.UNHEALTHY);
        assertThat(checks(3, 3, NOW - TimeUnit.SECONDS.toNanos(6)).add(true)).isNull();
    }
}

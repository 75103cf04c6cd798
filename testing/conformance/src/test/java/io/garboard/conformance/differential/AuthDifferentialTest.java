package io.garboard.conformance.differential;

import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerKind;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Users get the same answers as from etcd, whatever their permissions. {@code -Dseed=N} replays a run, {@code
 * -Doperations=N} sets its length.
 */
@Tag("conformance")
class AuthDifferentialTest {

    private static final int DEFAULT_OPERATIONS = 2_500;

    @Test
    void usersGetEtcdsAnswers() throws Exception {
        Insist.onScene(() -> {
            try (AuthRun run = new AuthRun(Long.getLong("seed", 1), ServerKind.firstUnderTest())) {
                run.run(Integer.getInteger("operations", DEFAULT_OPERATIONS));
            }
        });
    }
}

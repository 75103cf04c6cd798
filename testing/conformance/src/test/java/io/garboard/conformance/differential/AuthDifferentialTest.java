package io.garboard.conformance.differential;

import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerKind;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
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
    void authResponsesMatchEtcd() throws Exception {
        Insist.onScene(() -> {
            try (AuthRun run = new AuthRun(Long.getLong("seed", 1), ServerKind.firstUnderTest())) {
                run.run(Integer.getInteger("operations", DEFAULT_OPERATIONS));
            }
        });
    }

    @Test
    void aChangeWithoutAPasswordMatchesEtcd() throws Exception {
        String bcryptOfTwo = "$2a$04$abcdefghijklmnopqrstuuIHDRnKw4Zdb/3/EAZQMg/2vwJPJBL7u";
        String encoded = Base64.getEncoder().encodeToString(bcryptOfTwo.getBytes(StandardCharsets.US_ASCII));
        Insist.onScene(() -> {
            try (AuthRun run = new AuthRun(1, ServerKind.firstUnderTest())) {
                run.changeHashes(List.of(bcryptOfTwo, "YQ", encoded, "", encoded + "\n", "YQ=="));
            }
        });
    }
}

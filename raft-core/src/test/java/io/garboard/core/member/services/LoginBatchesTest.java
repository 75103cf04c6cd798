package io.garboard.core.member.services;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.service.Caller;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class LoginBatchesTest {

    private static final Caller CALLER = new Caller("", "/10.0.0.1:1", Set.of());

    private final LoginBatches<Integer> batches = new LoginBatches<>();
    private final LoginBatches<Integer>.Batch first = requireNonNull(batches.add(CALLER, "right", 0));

    @Test
    void identicalLoginsShareABatchUntilItFinishes() {
        assertThat(batches.add(CALLER, "right", 1)).isNull();
        assertThat(first.finishIfAll(login -> login == 0)).isEmpty();
        assertThat(batches.add(CALLER, "right", 2)).isNull();
        assertThat(first.finish()).containsExactly(0, 1, 2);
        assertThat(batches.add(CALLER, "right", 3)).isNotNull();
    }

    @Test
    void guessesCannotBeTestedAgainstAWaitingLogin() {
        assertThat(batches.add(new Caller("", "/10.0.0.1:2", Set.of()), "right", 1))
                .isNotNull();
        assertThat(requireNonNull(batches.add(CALLER, "wrong", 2)).finish()).containsExactly(2);
        assertThat(batches.add(CALLER, "right", 3)).isNotNull();
        assertThat(first.finish()).containsExactly(0);
    }

    @Test
    void waitingLoginsAreBounded() {
        for (int i = 0; i < LoginBatches.JOINED_MAX; i++) {
            assertThat(batches.add(CALLER, "right", i)).isNull();
        }
        assertThat(batches.add(CALLER, "right", 0)).isNotNull();
        assertThat(first.finish()).hasSize(LoginBatches.JOINED_MAX + 1);
        assertThat(batches.add(CALLER, "right", 0)).isNull();
    }
}

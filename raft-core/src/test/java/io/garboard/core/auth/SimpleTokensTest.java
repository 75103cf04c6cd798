package io.garboard.core.auth;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SimpleTokensTest {

    @Test
    void theTokensOfAUserShareOneName() {
        SimpleTokens tokens = new SimpleTokens(1, () -> 0);

        tokens.add("n".repeat(100), SimpleTokens.hash("a"), 1);
        tokens.add("n".repeat(100), SimpleTokens.hash("b"), 2);

        assertThat(tokens.userOf("a.1")).isNotNull().isSameAs(tokens.userOf("b.2"));
    }
}

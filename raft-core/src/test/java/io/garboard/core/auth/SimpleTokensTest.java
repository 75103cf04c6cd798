package io.garboard.core.auth;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SimpleTokensTest {

    @Test
    void theTokensOfAUserShareOneName() {
        SimpleTokens tokens = new SimpleTokens(1, () -> 0);

        tokens.add("n".repeat(100), SimpleTokens.hash("a"), 1);
        tokens.add("n".repeat(100), SimpleTokens.hash("b"), 2);

        assertThat(tokens.userOf(tokens.parse("a.1"))).isNotNull().isSameAs(tokens.userOf(tokens.parse("b.2")));
    }
}

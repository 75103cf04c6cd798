package io.garboard.proxy.auth;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class BcryptPasswordsTest {

    private final BcryptPasswords passwords = new BcryptPasswords(4);

    @Test
    void aHashOfBcryptsFirstVersionMatchesNoEmptyPassword() {
        byte[] hash = ("$2$04$" + "a".repeat(53)).getBytes(StandardCharsets.US_ASCII);

        assertThat(new BcryptPasswords(4).matches("", hash)).isFalse();
    }

    @Test
    void verifiesPasswordAgainstItsHash() {
        byte[] hash = passwords.hash("pässword");
        assertThat(new String(hash, StandardCharsets.US_ASCII)).startsWith("$2a$04$");
        assertThat(passwords.matches("pässword", hash)).isTrue();
        assertThat(passwords.matches("password", hash)).isFalse();
        assertThat(passwords.matches("", new byte[0])).isFalse();
        assertThat(passwords.hash("pässword")).isNotEqualTo(hash);
    }

    @Test
    void aMalformedHashMatchesNothing() {
        byte[] hash = passwords.hash("");
        for (int i = 0; i < hash.length; i++) {
            byte[] changed = hash.clone();
            changed[i] = -1;
            assertThat(passwords.matches("", changed)).isFalse();
            assertThat(passwords.matches("", Arrays.copyOf(hash, i))).isFalse();
        }
    }
}

package io.garboard.core.encryption.rules;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyPrefixesTest {

    @Test
    void wildcardsAgreeWithARegularExpression() {
        List<String> keys = new ArrayList<>(List.of(""));
        for (int i = 0; keys.get(i).length() < 6; i++) {
            for (char next : "./0a".toCharArray()) {
                keys.add(keys.get(i) + next);
            }
        }
        Collections.sort(keys);
        for (String pattern : List.of("/*/a/", "*/0", "/a*/*/.", "a/")) {
            ByteString stored = KeyPrefixes.parse(pattern);
            KeyPrefixes prefixes = KeyPrefixes.of(List.of(stored));
            Pattern model = Pattern.compile(pattern.replace(".", "\\.").replace("*", "[^/]*"));
            assertThat(KeyPrefixes.text(stored)).isEqualTo(pattern);
            String nextMatch = null;
            for (int i = keys.size() - 1; i > 0; i--) {
                ByteString key = ByteString.copyFromUtf8(keys.get(i));
                boolean matches = model.matcher(keys.get(i)).lookingAt();
                assertThat(prefixes.match(key))
                        .as("%s in %s", keys.get(i), pattern)
                        .isEqualTo(matches);
                assertThat(prefixes.match(key.toByteArray(), 0, key.size())).isEqualTo(matches);
                nextMatch = matches ? keys.get(i) : nextMatch;
                if (nextMatch != null) {
                    assertThat(KeyPrefixes.seek(stored, key).toStringUtf8()).isBetween(keys.get(i), nextMatch);
                    assertThat(prefixes.intersect(key, ByteString.copyFromUtf8(nextMatch + "!")))
                            .isTrue();
                }
            }
        }
    }

    @Test
    void aListOfAnotherResourceDoesNotIntersectAWildcard() {
        KeyPrefixes secrets = KeyPrefixes.of(List.of(KeyPrefixes.parse("/*/secrets/")));
        for (String resource : List.of("pods", "services")) {
            assertThat(secrets.intersect(
                            ByteString.copyFromUtf8("/a/" + resource + "/"),
                            ByteString.copyFromUtf8("/a/" + resource + "0")))
                    .isFalse();
        }
    }

    @Test
    void aStoredAsteriskIsNoWildcard() {
        assertThat(KeyPrefixes.of(List.of(ByteString.copyFromUtf8("/*/"))).match(ByteString.copyFromUtf8("/a/b")))
                .isFalse();
    }

    private final KeyPrefixes prefixes = KeyPrefixes.of(List.of(bytes("/s/"), bytes("/x")));

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text.replace('0', '\0'));
    }

    @ParameterizedTest
    @CsvSource({"/s/, true", "/s/a, true", "/x, true", "/xy, true", "/s, false", "/r/s/, false", "/t, false"})
    void keysMatchIfTheyStartWithAPrefix(String key, boolean expected) {
        byte[] padded = ("ab" + key + "cd").getBytes(java.nio.charset.StandardCharsets.US_ASCII);

        assertThat(prefixes.match(bytes(key))).isEqualTo(expected);
        assertThat(prefixes.match(padded, 2, key.length())).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "/, /z, true",
        "/s/a, /s/b, true",
        "/s, /s/, false",
        "/s, /s/0, true",
        "/s0, /w, true",
        "/t, /x, false",
        "/t, /x0, true",
        "/xz, /y, true",
        "/y, 0, false",
        "/a, 0, true",
        "/r, /s/a, true"
    })
    void rangesIntersectIfTheyCanHoldAMatchingKey(String key, String end, boolean expected) {
        assertThat(prefixes.intersect(bytes(key), bytes(end))).isEqualTo(expected);
    }

    @Test
    void emptyPrefixMatchesEveryKey() {
        KeyPrefixes all = KeyPrefixes.of(List.of(ByteString.EMPTY));

        assertThat(all.match(bytes("k"))).isTrue();
        assertThat(all.intersect(bytes("a"), bytes("b"))).isTrue();
        assertThat(KeyPrefixes.NONE.intersect(bytes("a"), bytes("0"))).isFalse();
    }
}

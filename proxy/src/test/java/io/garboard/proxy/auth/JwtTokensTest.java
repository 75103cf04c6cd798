package io.garboard.proxy.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.core.auth.AuthInfo;
import io.garboard.core.auth.SignedTokens.Claims;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JwtTokensTest {

    private static final AuthInfo ANN = new AuthInfo("ann", 7);

    private static KeyPair rsa;

    @TempDir
    Path directory;

    private long nowMillis = 1_800_000_000_000L;

    @BeforeAll
    static void generateRsaKey() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        rsa = generator.generateKeyPair();
    }

    private Path pem(String name, String type, byte[] encoded) throws IOException {
        return Files.writeString(
                directory.resolve(name),
                "-----BEGIN " + type + "-----\n" + Base64.getMimeEncoder().encodeToString(encoded) + "\n-----END "
                        + type + "-----\n");
    }

    private JwtTokens tokens(String method, @Nullable Path publicKey, @Nullable Path privateKey)
            throws IOException, GeneralSecurityException {
        return JwtTokens.of(method, publicKey, privateKey, Duration.ofMinutes(5), () -> nowMillis);
    }

    private static @Nullable AuthInfo userOf(JwtTokens tokens, String token) {
        Claims claims = tokens.parse(token);
        return claims == null ? null : claims.user();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "null",
                "[]",
                "1",
                "{}",
                "{\"alg\":null}",
                "{\"alg\":\"HS256\",\"crit\":[null]}",
                "{\"alg\":\"HS256\",\"jwk\":{\"kty\":\"RSA\",\"oth\":[{}]}}",
                "{\"alg\":\"HS256\",\"x5c\":[null]}"
            })
    void aMalformedHeaderMakesAnInvalidToken(String header) throws Exception {
        JwtTokens tokens = tokens("HS256", null, pem("secret", "KEY", new byte[64]));
        String encoded = Base64.getUrlEncoder().withoutPadding().encodeToString(header.getBytes(UTF_8));

        assertThat(tokens.parse(encoded + ".e30.AA")).isNull();
    }

    /** A stream keeps its parsed token. */
    @Test
    void aParsedTokenExpires() throws Exception {
        JwtTokens tokens = tokens("HS256", null, pem("secret", "KEY", new byte[64]));
        Claims claims = tokens.parse(tokens.sign(ANN));
        assertThat(claims.user()).isEqualTo(ANN);

        nowMillis += Duration.ofMinutes(5).toMillis();

        assertThat(claims.user()).isNull();
    }

    private static KeyPair pair(String method) throws GeneralSecurityException {
        if (method.equals("EdDSA")) {
            return KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        }
        if (!method.startsWith("ES")) {
            return rsa;
        }
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        String bits = method.equals("ES512") ? "521" : method.substring(2);
        generator.initialize(new ECGenParameterSpec("secp" + bits + "r1"));
        return generator.generateKeyPair();
    }

    /** Members share the keys, or some have the public one alone. */
    @ParameterizedTest
    @ValueSource(strings = {"RS256", "RS512", "PS384", "ES256", "ES384", "ES512", "EdDSA"})
    void publicKeyVerifiesTokensButCannotSign(String method) throws Exception {
        KeyPair pair = pair(method);
        Path publicKey = pem("public", "PUBLIC KEY", pair.getPublic().getEncoded());
        Path privateKey = pem("private", "PRIVATE KEY", pair.getPrivate().getEncoded());
        String token = tokens(method, null, privateKey).sign(ANN);
        JwtTokens verifier = tokens(method, publicKey, null);
        assertThat(verifier.sign(ANN)).isNull();
        assertThat(userOf(verifier, String.valueOf(token))).isEqualTo(ANN);
        nowMillis += Duration.ofMinutes(5).toMillis();
        assertThat(userOf(verifier, String.valueOf(token))).isNull();
    }

    /** The older form of a key is the last part of the newer one. */
    @Test
    void readsTheOlderFormOfRsaKeys() throws Exception {
        KeyPair pair = pair("RS256");
        byte[] encoded = pair.getPrivate().getEncoded();
        byte[] inner = java.util.Arrays.copyOfRange(encoded, 26, encoded.length);
        JwtTokens tokens = tokens("RS256", null, pem("old", "RSA PRIVATE KEY", inner));
        assertThat(userOf(tokens, String.valueOf(tokens.sign(ANN)))).isEqualTo(ANN);
    }

    /** Whoever knows the public key must not be able to use it as the secret of another method. */
    @Test
    void aTokenDoesNotChooseItsMethod() throws Exception {
        KeyPair pair = pair("RS256");
        Path publicKey = pem("public", "PUBLIC KEY", pair.getPublic().getEncoded());
        String forged = tokens("HS256", null, publicKey).sign(ANN);
        JwtTokens verifier = tokens("RS256", publicKey, null);
        assertThat(userOf(verifier, String.valueOf(forged))).isNull();
        String unsigned = Base64.getUrlEncoder()
                        .withoutPadding()
                        .encodeToString("{\"alg\":\"none\"}".getBytes(StandardCharsets.UTF_8))
                + "."
                + Base64.getUrlEncoder()
                        .withoutPadding()
                        .encodeToString("{\"username\":\"root\",\"revision\":9}".getBytes(StandardCharsets.UTF_8))
                + ".";
        assertThat(userOf(verifier, unsigned)).isNull();
        assertThat(userOf(verifier, "no token")).isNull();
    }

    @Test
    void aTokenIsValidFromItsNotBefore() throws Exception {
        Base64.Encoder url = Base64.getUrlEncoder().withoutPadding();
        String signed = url.encodeToString("{\"alg\":\"HS512\"}".getBytes(UTF_8)) + "."
                + url.encodeToString("{\"username\":\"ann\",\"revision\":7,\"nbf\":1800000001}".getBytes(UTF_8));
        Mac mac = Mac.getInstance("HmacSHA512");
        mac.init(new SecretKeySpec("s".repeat(64).getBytes(UTF_8), "HmacSHA512"));
        String token = signed + "." + url.encodeToString(mac.doFinal(signed.getBytes(UTF_8)));
        JwtTokens tokens = tokens("HS512", null, Files.writeString(directory.resolve("secret"), "s".repeat(64)));
        assertThat(userOf(tokens, token)).isNull();
        nowMillis += 1_000;
        assertThat(userOf(tokens, token)).isEqualTo(ANN);
    }

    @Test
    void saysWhatIsWrongWithKeys() throws Exception {
        Path one = pem("one", "PUBLIC KEY", pair("ES256").getPublic().getEncoded());
        Path other = pem("other", "PRIVATE KEY", pair("ES256").getPrivate().getEncoded());
        assertThatThrownBy(() -> tokens("ES256", one, other)).hasMessageContaining("not the public key");
        assertThatThrownBy(() -> tokens("ES384", one, null)).hasMessageContaining("does not fit ES384");
        Path secret = Files.writeString(directory.resolve("secret"), "short");
        assertThatThrownBy(() -> tokens("HS256", null, secret)).hasMessageContaining("256");
        assertThatThrownBy(() -> tokens("none", null, secret)).hasMessageContaining("sign-method");
        assertThatThrownBy(() -> tokens("RS256", secret, null)).hasMessageContaining("PEM");
        assertThatThrownBy(() -> tokens("RS256", null, null)).hasMessageContaining("pub-key is missing");
    }

    @Test
    void longTokensEmptyTheCacheEarly() throws Exception {
        JwtTokens tokens = tokens("HS256", null, pem("secret", "KEY", new byte[64]));
        String token = String.valueOf(tokens.sign(ANN));
        Claims cached = tokens.parse(token);
        assertThat(tokens.parse(token)).isSameAs(cached);

        for (int i = 0; i < 130; i++) {
            assertThat(userOf(tokens, String.valueOf(tokens.sign(new AuthInfo("n".repeat(100_000), i)))))
                    .isNotNull();
        }

        assertThat(tokens.parse(token)).isEqualTo(cached).isNotSameAs(cached);
    }
}

package io.garboard.encryption.vault;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.encryption.KeyEncryptionService;
import io.garboard.spi.encryption.KeyServiceConfig;
import io.garboard.spi.encryption.KeyServiceException;
import io.garboard.spi.encryption.WrappedKey;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Against a real Vault, with a token that has only the permissions the key service needs. */
@Timeout(180)
final class RealVaultTest {

    private static final byte[] SECRET = "0123456789abcdef0123456789abcdef".getBytes(US_ASCII);
    private static final byte[] CONTEXT = {1, 2, 3};
    private static final String POLICY = """
            path "transit/keys/*" { capabilities = ["read"] }
            path "transit/encrypt/*" { capabilities = ["update"] }
            path "transit/decrypt/*" { capabilities = ["update"] }
            path "transit/rewrap/*" { capabilities = ["update"] }
            """;

    @SuppressWarnings("NullAway.Init") // set before all tests
    private static VaultServer vault;

    private final String key = UUID.randomUUID().toString();
    private final Path tokenFile;

    RealVaultTest(@TempDir Path directory) {
        tokenFile = directory.resolve("token");
    }

    @BeforeAll
    @Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    static void start(@TempDir Path directory) throws Exception {
        vault = VaultServer.start(directory);
        vault.post("sys/mounts/transit", "{'type':'transit'}");
        vault.post(
                "sys/policies/acl/garboard",
                "{'policy':'" + POLICY.replace("\"", "\\\"").replace("\n", "\\n") + "'}");
    }

    @AfterAll
    static void stop() {
        if (vault != null) {
            vault.close();
        }
    }

    private String issueToken(String settings) throws Exception {
        byte[] created = vault.post("auth/token/create", "{'policies':['garboard']," + settings + "}");
        String token = Objects.requireNonNull(
                VaultJson.at(created, "/auth/client_token").textValue());
        Files.writeString(tokenFile, token);
        return token;
    }

    private KeyEncryptionService open(boolean derived) throws KeyServiceException {
        vault.post("transit/keys/" + key, "{'derived':" + derived + "}");
        Map<String, String> options = new HashMap<>(vault.options(key, tokenFile));
        options.put("derived", String.valueOf(derived));
        return new VaultKeyServiceProvider().open(new KeyServiceConfig(options, 60_000));
    }

    private static void assertUnwrapFails(
            KeyEncryptionService service, WrappedKey wrapped, byte[] context, KeyServiceException.Kind kind) {
        assertThatThrownBy(() -> service.unwrap(wrapped, context))
                .isInstanceOfSatisfying(
                        KeyServiceException.class, e -> assertThat(e.kind()).isEqualTo(kind));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void wrapsRotatesAndRetiresKeys(boolean derived) throws Exception {
        issueToken("'period':'1h'");
        try (KeyEncryptionService service = open(derived)) {
            WrappedKey first = service.wrap(SECRET, CONTEXT);
            assertThat(first.keyId()).isEqualTo("transit/" + key + "/v1");
            assertUnwrapFails(service, first, new byte[0], KeyServiceException.Kind.WRONG_KEY);

            vault.post("transit/keys/" + key + "/rotate", "{}");
            assertThat(service.unwrap(first, CONTEXT)).isEqualTo(SECRET);
            WrappedKey second = service.rewrap(first, CONTEXT);
            assertThat(second.keyId()).endsWith("/v2").isEqualTo(service.check().currentKeyId());

            vault.post("transit/keys/" + key + "/config", "{'min_decryption_version':2}");
            assertUnwrapFails(service, first, CONTEXT, KeyServiceException.Kind.WRONG_KEY);
            assertThat(service.unwrap(second, CONTEXT)).isEqualTo(SECRET);
        }
    }

    @Test
    void anIdleServiceRenewsItsToken() throws Exception {
        String lookup = "{'token':'" + issueToken("'period':'1h'") + "'}";
        assertThat(isRenewed(lookup)).isFalse();
        try (KeyEncryptionService service = open(false)) {
            while (!isRenewed(lookup)) {
                Thread.onSpinWait();
            }
            assertThat(service.check().description()).contains("renewed for 3600 s");
        }
    }

    private static boolean isRenewed(String lookup) throws KeyServiceException {
        return VaultJson.at(vault.post("auth/token/lookup", lookup), "/data/last_renewal_time")
                .isIntegralNumber();
    }

    @Test
    void aTokenThatIsNotRenewableStillWorks() throws Exception {
        issueToken("'ttl':'1h','renewable':false");
        try (KeyEncryptionService service = open(false)) {
            assertThat(service.check().description()).contains("not renewed");
            assertThat(service.unwrap(service.wrap(SECRET, CONTEXT), CONTEXT)).isEqualTo(SECRET);
        }
    }

    @Test
    void aRevokedTokenIsRefusedUntilItIsReplaced() throws Exception {
        String token = issueToken("'period':'1h'");
        try (KeyEncryptionService service = open(false)) {
            WrappedKey wrapped = service.wrap(SECRET, CONTEXT);
            vault.post("auth/token/revoke", "{'token':'" + token + "'}");
            assertUnwrapFails(service, wrapped, CONTEXT, KeyServiceException.Kind.REFUSED);
            issueToken("'period':'2h'");
            assertThat(service.unwrap(wrapped, CONTEXT)).isEqualTo(SECRET);
            assertThat(service.check().description()).contains("renewed for 7200 s");
        }
    }
}

package io.garboard.encryption.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Lists;
import io.garboard.config.YamlSection.InvalidConfigException;
import io.garboard.spi.encryption.KeyEncryptionService;
import io.garboard.spi.encryption.KeyEncryptionServiceProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

final class EncryptionConfigFileTest {

    private static final String SERVICE = "keyService:\n  provider: local\n  keyFile: /k\n";

    private static final KeyServiceCatalog CATALOG =
            new KeyServiceCatalog(Lists.newArrayList(ServiceLoader.load(KeyEncryptionServiceProvider.class)));
    private final EncryptionConfigFile reader = new EncryptionConfigFile(CATALOG);

    @Test
    void allProvidersAreFound() {
        assertThat(CATALOG.names()).contains("kms-v2", "local", "pkcs11", "vault-transit");
    }

    static Stream<Path> examples() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("../examples/encryption"))) {
            return files.sorted().toList().stream();
        }
    }

    @Test
    void thereIsAnExampleForEachProvider() throws Exception {
        assertThat(examples().map(file -> file.getFileName().toString()))
                .containsExactly("kms-v2.yaml", "local.yaml", "pkcs11.yaml", "vault-transit.yaml");
    }

    @ParameterizedTest
    @MethodSource("examples")
    void everyExampleIsReadAndOpened(Path example) throws Exception {
        EncryptionConfig config = reader.read(example);
        assertThat(config.keyService().provider() + ".yaml")
                .isEqualTo(example.getFileName().toString());
        assertThat(config.settings().prefixes()).containsExactly("/registry/secrets/");
        assertThat(config.settings().rotateDekEvery()).isEqualTo(Duration.ofDays(30));
        assertThat(config.keepUnwrappedKeys())
                .isEqualTo(example.endsWith("local.yaml") ? Optional.empty() : Optional.of(Duration.ofDays(1)));
        assertThat(config.settings().decryptedValuesMib()).isEqualTo(32);
        try (KeyEncryptionService service = CATALOG.open(config.keyService())) {
            assertThat(service).isNotNull();
        }
    }

    @Test
    void theLocalExampleNamesItsKeyFile() throws Exception {
        EncryptionConfig config = reader.read(Path.of("../examples/encryption/local.yaml"));
        assertThat(config.keyService().options()).isEqualTo(Map.of("keyFile", "/etc/garboard/encryption.key"));
    }

    @ParameterizedTest
    @CsvSource({"3m, 1", "1h, 0", "90d, 0"})
    void aRotationEveryFewMinutesGetsAWarning(String period, int warnings) throws Exception {
        assertThat(parse(SERVICE + "dataKeyRotation: " + period).warnings()).hasSize(warnings);
    }

    @Test
    void omittedSettingsGetDefaults() throws Exception {
        EncryptionConfig config = parse(SERVICE);
        assertThat(config)
                .isEqualTo(new EncryptionConfig(
                        new KeyServiceSettings("local", Map.of("keyFile", "/k"), Duration.ofSeconds(3)),
                        Optional.empty(),
                        new EncryptionSettings(
                                List.of("/registry/secrets/"),
                                false,
                                500,
                                Duration.ofSeconds(10),
                                Duration.ZERO,
                                Duration.ZERO,
                                32,
                                Set.of())));
    }

    @Test
    void everyKeyIsRead() throws Exception {
        EncryptionConfig config = parse(SERVICE + """
                  timeout: 250ms
                prefixes: [/registry/secrets/, /registry/configmaps/]
                passThroughKubernetesEncrypted: true
                administrators: [keyring-admin]
                keyringRotation: 1h
                dataKeyRotation: 12h
                keepUnwrappedKeys: forever
                rewriteValuesPerSecond: 7
                openedValuesMiB: 9
                """);
        assertThat(config.keyService().timeout()).isEqualTo(Duration.ofMillis(250));
        EncryptionSettings settings = config.settings();
        assertThat(settings.administrators()).containsExactly("keyring-admin");
        assertThat(settings.rotateKekEvery()).isEqualTo(Duration.ofHours(1));
        assertThat(settings.prefixes()).containsExactly("/registry/secrets/", "/registry/configmaps/");
        assertThat(settings.passKubernetes()).isTrue();
        assertThat(settings.rotateDekEvery()).isEqualTo(Duration.ofHours(12));
        assertThat(config.keepUnwrappedKeys()).isEmpty();
        assertThat(settings.rewrittenRowsPerSecond()).isEqualTo(7);
        assertThat(settings.decryptedValuesMib()).isEqualTo(9);
        assertThat(parse(SERVICE + "openedValuesMiB: 0").settings().decryptedValuesMib())
                .isZero();
        assertThat(parse(SERVICE + "dataKeyRotation: never").settings().rotateDekEvery())
                .isZero();
    }

    @Test
    void decryptSettingClearsTheEncryptedPrefixes() throws Exception {
        assertThat(parse(SERVICE + "prefixes: [/a]\ndecrypt: true").settings().prefixes())
                .isEmpty();
        assertThat(parse(SERVICE + "prefixes: [/a]\ndecrypt: false").settings().prefixes())
                .containsExactly("/registry/secrets/", "/a");
    }

    @Test
    void aProxyWithAListAssumesNoControlPlane() throws Exception {
        EncryptionConfigFile proxy =
                new EncryptionConfigFile(CATALOG, List.of("/registry/secrets/", "/named/secrets/")).forProxy();
        assertThat(proxy.parse(SERVICE + "prefixes: [/app/]", "f").settings().prefixes())
                .containsExactly("/named/secrets/", "/app/");
        assertThat(proxy.parse(SERVICE, "f").settings().prefixes())
                .containsExactly("/registry/secrets/", "/named/secrets/");
    }

    @Test
    void onlyARemoteServiceRevokesDataKeysByDefault() throws Exception {
        assertThat(parse("keyService: {provider: kms-v2, endpoint: 'unix:///s'}")
                        .keepUnwrappedKeys())
                .contains(Duration.ofDays(1));
        assertThat(parse(SERVICE + "keepUnwrappedKeys: 1h").keepUnwrappedKeys()).contains(Duration.ofHours(1));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "/registry/configmaps/|/registry/secrets/ /registry/configmaps/",
                "/registry/configmaps/*|/registry/secrets/ /registry/configmaps/",
                "/registry/configmaps/**, /registry/configmaps/|/registry/secrets/ /registry/configmaps/",
                "/*/configmaps/*|/registry/secrets/ /*/configmaps/",
                "/registry/|/registry/",
                "/a/b, /a|/registry/secrets/ /a/b /a",
                "vault, app-, secrets, tokens*, My_App/|/registry/secrets/ vault app- secrets tokens My_App/",
                "''|/registry/secrets/"
            })
    void prefixesAddToTheSecrets(String listed, String encrypted) throws Exception {
        assertThat(String.join(
                        " ",
                        parse(SERVICE + "prefixes: [" + listed + "]").settings().prefixes()))
                .isEqualTo(encrypted);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "configmaps",
                "ConfigMap",
                "configmap",
                "deployments.apps",
                "widgets.example.com",
                "\u201c/registry/configmaps/\u201d",
                "\u2018/registry/configmaps/\u2019",
                "\u201e/registry/configmaps/\u201c",
                "`/registry/configmaps/`",
                "\u00a0/registry/configmaps/",
                "/registry/configmaps/\u200b",
                "/registry/configmaps/,",
                "/registry/configmaps/ /registry/pods/",
                "/registry/configmaps/.*",
                "^/registry/configmaps/",
                "/**/configmaps/",
                "/registry/*.example.com/",
                "/registry/{configmaps,pods}/",
                "registry/configmaps/",
                "/registry/ConfigMaps/"
            })
    void aPrefixThatWouldMatchNothingIsRefusedByName(String typed) {
        assertThatThrownBy(() -> parse(SERVICE + "prefixes:\n  - '" + typed + "'"))
                .hasMessageStartingWith("test.yaml, line ")
                .hasMessageContaining("prefix '" + typed + "': ");
    }

    @Test
    void anUnknownKeyIsNamedWithItsLineAndTheKnownOnes() {
        assertThatThrownBy(() -> parse(SERVICE + "prefixs: [/a]"))
                .hasMessage(
                        "test.yaml, line 4: unknown key 'prefixs' in the configuration (known: administrators,"
                                + " dataKeyRotation, decrypt, keepUnwrappedKeys, keyService, keyringRotation,"
                                + " openedValuesMiB, passThroughKubernetesEncrypted, prefixes, previousKeyServices, rewriteValuesPerSecond)");
        assertThatThrownBy(() -> parse("keyService:\n  provider: local\n  keyfile: /k"))
                .hasMessage(
                        "test.yaml, line 3: unknown key 'keyfile' in keyService (known: keyFile, provider, timeout)");
        assertThatThrownBy(() -> parse("keyService:\n  provider: lokal"))
                .hasMessageContaining("line 2: unknown key service provider 'lokal' (known: kms-v2, local, pkcs11,");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "''|test.yaml is empty",
                "'- a'|the configuration must be a mapping",
                "'a: ['|is not YAML",
                "'prefixes: [/a]'|'keyService' is missing",
                "'keyService: x'|keyService must be a mapping",
                "'keyService: {}'|'provider' is missing in keyService",
                "'keyService: {provider: local}'|provider 'local' needs 'keyFile'",
                "'keyService: {provider: local, keyFile: [a]}'|keyFile must be a single value",
                "'{keyService: {provider: local, keyFile: /k}, prefixes: [\"\"]}'|an empty prefix would be every key",
                "'{keyService: {provider: local, keyFile: /k}, prefixes: /a /b}'|prefixes must be a list",
                "'{keyService: {provider: local, keyFile: /k}, prefixes: default}'|prefixes must be a list",
                "'{keyService: {provider: local, keyFile: /k}, dataKeyRotation: 30}'|ms, s, m, h or d, or never",
                "'{keyService: {provider: local, keyFile: /k}, dataKeyRotation: 1s}'|dataKeyRotation: '1s' (expected",
                "'{keyService: {provider: local, keyFile: /k}, rewriteValuesPerSecond: 0}'|whole number from 1",
                "'{keyService: {provider: local, keyFile: /k}, openedValuesMiB: -1}'|whole number from 0 to 1024",
                "'{keyService: {provider: local, keyFile: /k}, openedValuesMiB: 32MiB}'|openedValuesMiB: '32MiB' (exp",
                "'{keyService: {provider: local, keyFile: /k}, passThroughKubernetesEncrypted: maybe}'|true or false",
                "'{keyService: {provider: local, keyFile: /k, timeout: 0s}}'|timeout: '0s'",
                "'{keyService: {provider: local, keyFile: /k}, keyService: {}}'|'keyService' is duplicated"
            })
    void invalidConfigErrorNamesFileAndCause(String text, String says) {
        InvalidConfigException failure =
                Assertions.catchThrowableOfType(InvalidConfigException.class, () -> parse(text));
        assertThat(failure).hasMessageStartingWith("test.yaml").hasMessageContaining(says);
    }

    @Test
    void readsYamlLikeTheServersFile() throws Exception {
        EncryptionConfig config = parse("""
                keyService:
                  <<: [{provider: local, timeout: 1s}, {provider: other, keyFile: "a\tb"}]
                  timeout:\t1.5s\t# comment
                \t
                passThroughKubernetesEncrypted: Yes
                dataKeyRotation: 1d1h30m
                rewriteValuesPerSecond: 1e+03
                openedValuesMiB: 010
                openedValuesMiB: 010
                ---
                """);
        assertThat(config.keyService().options()).containsEntry("keyFile", "a\tb");
        assertThat(config.keyService().timeout()).hasMillis(1500);
        assertThat(config.settings().passKubernetes()).isTrue();
        assertThat(config.settings().rotateDekEvery()).hasMinutes(1530);
        assertThat(config.settings().rewrittenRowsPerSecond()).isEqualTo(1000);
        assertThat(config.settings().decryptedValuesMib()).isEqualTo(10);
    }

    @Test
    void badYamlIsLocatedButNotQuoted() {
        for (String bad :
                List.of("a: \"hunter2", "a: *hunter2", "\ta: hunter2", "a: &a {<<: *a}", "<<: hunter2", "---\na: b")) {
            assertThatThrownBy(() -> parse(SERVICE + bad))
                    .hasMessageContaining(", line ")
                    .hasMessageNotContaining("hunter2")
                    .hasNoCause();
        }
    }

    @Test
    void aMissingFileIsNamed() {
        assertThatThrownBy(() -> reader.read(Path.of("/no/such/file.yaml")))
                .hasMessageContaining("cannot read encryption configuration /no/such/file.yaml");
    }

    private EncryptionConfig parse(String text) throws InvalidConfigException {
        return reader.parse(text, "test.yaml");
    }
}

package io.garboard.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.backup.BackupConfig;
import io.garboard.backup.BackupProviders;
import io.garboard.encryption.config.EncryptionConfigFile;
import io.garboard.server.flags.Flag;
import io.garboard.server.flags.FlagValues;
import io.garboard.server.flags.ServerFlags;
import io.garboard.server.plugin.OtherProviders;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every option of the three YAML files, in each spelling of docs/configuration.md. The first of a list is the reference. */
class YamlSpellingsTest {

    private static final List<String> TRUE = List.of("true", "yes", "on", "True", "'true'");
    private static final List<String> FALSE = List.of("false", "no", "off", "OFF", "\"no\"");
    private static final List<String> INTEGER = List.of("1000", "1_000", "1e+03", "0x3e8", "'1000'");
    private static final List<String> LONG_TIME = List.of("36h", "1.5d", "1d12h", "35h60m", "129600s", "'36h'");
    private static final List<String> SHORT_TIME = List.of("1.5s", "1500ms", "1500000us", "1s500000000ns");
    private static final List<String> TEXT = List.of("no", "'no'", "\"no\"", "&anchor no");

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    private interface Reader {
        Object read(Path file) throws Exception;
    }

    /** {@code template} is a flow mapping's content, with a {@code ?} for the value. Returns what all spellings mean. */
    private Object same(Reader reader, String template, List<String> spellings) throws Exception {
        Path file = directory.resolve("config.yaml");
        Object expected = reader.read(Files.writeString(file, "{" + template.replace("?", spellings.get(0)) + "}"));
        for (String spelling : spellings) {
            String fields = template.replace("?", spelling);
            for (String text : List.of("{" + fields + "}", "\uFEFF---\r\n<<:\t{" + fields + "}\t# merged\r\n")) {
                assertThat(reader.read(Files.writeString(file, text))).as(text).isEqualTo(expected);
            }
            assertThat(reader.read(Files.writeString(file, "{" + fields + "}", StandardCharsets.UTF_16)))
                    .as("UTF-16: %s", fields)
                    .isEqualTo(expected);
        }
        return expected;
    }

    @Test
    void theServersFile() throws Exception {
        for (Flag flag : ServerFlags.all()) {
            checkFlag(flag, flag.name() + ": ?");
            checkFlag(flag, flag.name().toUpperCase(Locale.ROOT) + ": ?");
        }
        for (Map.Entry<String, Map<String, String>> section : ConfigKeys.SECTIONS.entrySet()) {
            for (Map.Entry<String, String> key : section.getValue().entrySet()) {
                Flag flag = ServerFlags.find(key.getValue()).orElse(null);
                // Go's field AllowedCN is one name, not a list.
                if (flag != null && !key.getKey().equals("allowedcn")) {
                    checkFlag(flag, section.getKey() + ": {" + key.getKey() + ": ?}");
                }
            }
        }
    }

    private void checkFlag(Flag flag, String template) throws Exception {
        Reader reader = file -> value(ConfigFile.readPart(file, new ArrayList<>()), flag);
        List<Object> read = switch (flag.type()) {
            case BOOL -> List.of(same(reader, template, TRUE), same(reader, template, FALSE));
            case INT, UINT, UINT32, REVISION -> List.of(same(reader, template, INTEGER));
            case DURATION ->
                List.of(
                        same(reader, template, LONG_TIME),
                        same(reader, template, List.of("1.5s", "1500000000", "1_500_000_000", "1.5e+09")));
            case STRING -> List.of(same(reader, template, TEXT));
            case STRINGS, REPEATED -> List.of(same(reader, template, List.of("[a, b]", "'a,b'")));
            case URLS ->
                List.of(same(reader, template, List.of("['http://a:1', 'http://b:1']", "'http://a:1,http://b:1'")));
        };
        assertThat(read)
                .as(template)
                .isEqualTo(
                        switch (flag.type()) {
                            case BOOL -> List.of(true, false);
                            case INT, UINT, UINT32, REVISION -> List.of(1000L);
                            case DURATION -> List.of(Duration.ofHours(36), Duration.ofMillis(1500));
                            case STRING -> List.of("no");
                            case STRINGS, REPEATED -> List.of(List.of("a", "b"));
                            case URLS -> List.of("[http://a:1, http://b:1]");
                        });
    }

    private static Object value(FlagValues values, Flag flag) {
        return switch (flag.type()) {
            case BOOL -> values.bool(flag.name());
            case INT, UINT, UINT32, REVISION -> values.number(flag.name());
            case DURATION -> values.duration(flag.name());
            case STRING -> values.string(flag.name());
            case STRINGS, REPEATED -> values.strings(flag.name());
            case URLS -> values.urls(flag.name()).toString();
        };
    }

    @Test
    void theEncryptionFile() throws Exception {
        Reader reader = new EncryptionConfigFile(OtherProviders.keyServices(null))::read;
        String base = "keyService: {provider: local, keyFile: /k}, ";
        for (String key : List.of("decrypt", "passThroughKubernetesEncrypted")) {
            assertThat(same(reader, base + key + ": ?", TRUE)).isNotEqualTo(same(reader, base + key + ": ?", FALSE));
        }
        for (String key : List.of("rewriteValuesPerSecond", "openedValuesMiB")) {
            same(reader, base + key + ": ?", INTEGER);
        }
        for (String key : List.of("keyringRotation", "dataKeyRotation", "keepUnwrappedKeys")) {
            same(reader, base + key + ": ?", LONG_TIME);
        }
        for (String key : List.of("prefixes", "administrators")) {
            same(reader, base + key + ": [?]", TEXT);
        }
        checkKeyService(reader, "");
    }

    private void checkKeyService(Reader reader, String rest) throws Exception {
        String vault = rest + "keyService: {provider: vault-transit, address: 'https://vault.invalid', keyName: k, ";
        for (String key : List.of("renewToken", "derived")) {
            assertThat(same(reader, vault + key + ": ?}", TRUE))
                    .isNotEqualTo(same(reader, vault + key + ": ?}", FALSE));
        }
        same(reader, vault + "timeout: ?}", SHORT_TIME);
        assertThat(same(reader, vault + "mount: ?}", TEXT))
                .isNotEqualTo(same(reader, vault + "mount: ?}", List.of("false")));
    }

    @Test
    void theBackupFile() throws Exception {
        BackupProviders providers = OtherProviders.backups(null);
        Reader reader = file -> BackupConfig.read(file, providers);
        String base = "store: {type: directory, path: /b}, ";
        for (String key : List.of("full", "test", "keep", "keepDaily", "keepWeekly", "keepMonthly")) {
            same(reader, base + key + ": ?", LONG_TIME);
        }
        same(reader, base + "changes: ?", SHORT_TIME);
        same(reader, base + "waitingMiB: ?", INTEGER);
        same(reader, base + "member: ?", TEXT);
        same(reader, "store: {type: directory, path: /b, callTimeoutSeconds: ?}", INTEGER);
        checkKeyService(reader, base);
    }
}

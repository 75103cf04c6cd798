package io.garboard.encryption.config;

import io.garboard.config.TextFiles;
import io.garboard.config.YamlSection;
import io.garboard.config.YamlSection.InvalidConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Parses the YAML encryption configuration, which docs/encryption-reference.md describes. An unknown key
 * is an error that gives the line and the known keys, because a typo must not leave Secrets unencrypted.
 */
public final class EncryptionConfigFile {

    private static final String KEY_SERVICE = "keyService";
    private static final String PREFIXES = "prefixes";
    private static final String PASS_THROUGH = "passThroughKubernetesEncrypted";
    private static final String DECRYPT = "decrypt";
    private static final String ADMINISTRATORS = "administrators";
    private static final String KEYRING_ROTATION = "keyringRotation";
    private static final String ROTATION = "dataKeyRotation";
    private static final String KEEP = "keepUnwrappedKeys";
    private static final String REWRITE = "rewriteValuesPerSecond";
    private static final String DECRYPTED_VALUES = "openedValuesMiB";

    private static final Set<String> KEYS = Set.of(
            KEY_SERVICE,
            KeyServiceCatalog.PREVIOUS,
            PREFIXES,
            PASS_THROUGH,
            DECRYPT,
            ADMINISTRATORS,
            KEYRING_ROTATION,
            ROTATION,
            KEEP,
            REWRITE,
            DECRYPTED_VALUES);

    private static final String LOCAL = "local";
    private static final Duration TEN_YEARS = Duration.ofDays(3650);
    private static final int DECRYPTED_VALUES_MAX = 1024;

    private final KeyServiceCatalog catalog;
    private final List<String> secretPrefixes;
    private final List<String> besideList;

    public EncryptionConfigFile(KeyServiceCatalog catalog) {
        this(catalog, EncryptionSettings.DEFAULT.prefixes());
    }

    /** Creates a parser that encrypts {@code secretPrefixes} besides those that a file lists. */
    public EncryptionConfigFile(KeyServiceCatalog catalog, List<String> secretPrefixes) {
        this(catalog, secretPrefixes, secretPrefixes);
    }

    private EncryptionConfigFile(KeyServiceCatalog catalog, List<String> secretPrefixes, List<String> besideList) {
        this.catalog = catalog;
        this.secretPrefixes = List.copyOf(secretPrefixes);
        this.besideList = List.copyOf(besideList);
    }

    /**
     * Returns the parser for a proxy. If its file lists prefixes, the Secrets under {@code /registry} may be those of an
     * API server that uses etcd directly. So they wait for their first write, like those of any other control plane.
     */
    public EncryptionConfigFile forProxy() {
        List<String> named = new ArrayList<>(secretPrefixes);
        named.removeAll(EncryptionSettings.DEFAULT.prefixes());
        return new EncryptionConfigFile(catalog, secretPrefixes, named);
    }

    public EncryptionConfig read(Path file) throws InvalidConfigException {
        String text;
        try {
            text = TextFiles.read(file);
        } catch (IOException e) {
            throw new InvalidConfigException("cannot read encryption configuration " + file + ": " + e.getMessage(), e);
        }
        return parse(text, file.toString());
    }

    /** Parses {@code text}. Error messages use {@code name} as its file name. */
    public EncryptionConfig parse(String text, String name) throws InvalidConfigException {
        YamlSection root = YamlSection.read(text, name);
        root.allowOnly(KEYS);
        EncryptionSettings defaults = EncryptionSettings.DEFAULT;
        KeyServiceSettings keyService = catalog.allSettings(root);
        List<String> prefixes = prefixes(root);
        EncryptionSettings settings = new EncryptionSettings(
                root.flag(DECRYPT, false) ? List.of() : prefixes,
                root.flag(PASS_THROUGH, defaults.passKubernetes()),
                root.wholeNumber(REWRITE, defaults.rewrittenRowsPerSecond(), 1, 1_000_000),
                defaults.awaitUnreachable(),
                root.durationOr("never", KEYRING_ROTATION, Optional.empty(), Duration.ofMinutes(1), TEN_YEARS)
                        .orElse(Duration.ZERO),
                root.durationOr("never", ROTATION, Optional.empty(), Duration.ofMinutes(1), TEN_YEARS)
                        .orElse(Duration.ZERO),
                root.wholeNumber(DECRYPTED_VALUES, defaults.decryptedValuesMib(), 0, DECRYPTED_VALUES_MAX),
                Set.copyOf(root.texts(ADMINISTRATORS, List.of())));
        // A remote service revokes a key by refusing it. A key file is more likely lost, and memory has the last copy.
        Optional<Duration> keep =
                keyService.provider().equals(LOCAL) ? Optional.empty() : Optional.of(Duration.ofDays(1));
        return new EncryptionConfig(
                keyService, root.durationOr("forever", KEEP, keep, Duration.ofSeconds(1), TEN_YEARS), settings);
    }

    /** Returns the listed prefixes, after those of the Secrets that they do not cover. */
    private List<String> prefixes(YamlSection root) throws InvalidConfigException {
        List<String> listed;
        try {
            listed = root.texts(PREFIXES, List.of()).stream()
                    .map(TypedPrefixes::read)
                    .distinct()
                    .toList();
        } catch (IllegalArgumentException e) {
            throw root.failure(PREFIXES, String.valueOf(e.getMessage()));
        }
        Stream<String> others = (listed.isEmpty() ? secretPrefixes : besideList)
                .stream().filter(prefix -> listed.stream().noneMatch(prefix::startsWith));
        return Stream.concat(others, listed.stream()).toList();
    }
}

package io.garboard.server.kit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.garboard.backup.BackupConfig;
import io.garboard.backup.BackupProviders;
import io.garboard.backup.Catalog;
import io.garboard.backup.EncryptedStore;
import io.garboard.config.ConfigDirectory;
import io.garboard.config.ErrorText;
import io.garboard.config.YamlSection;
import io.garboard.server.config.ConfigException;
import io.garboard.server.plugin.OtherProviders;
import io.garboard.spi.backup.BackupStore;
import io.garboard.spi.files.DurableFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Turns {@code --backups} into a kit's backup config, and tries the store. */
final class KitBackups {

    private static final Pattern S3 = Pattern.compile("(?i)s3://([\\w.-]+)(?:/+(.*?))?/*");
    private static final String CREDENTIALS = "s3-credentials";
    private static final String AUTHORITIES = "s3-ca.crt";

    private final KitFiles files;
    private final Consumer<String> warnings;
    private final Map<String, String> options = new LinkedHashMap<>();

    /** The texts of the files that the options name. */
    private final Map<String, String> named = new LinkedHashMap<>();

    /** Reads the flag's value. Throws {@link IllegalArgumentException} with a message for the user. */
    KitBackups(KitFiles files, String location, Consumer<String> warnings) {
        this.files = files;
        this.warnings = warnings;
        Matcher s3 = S3.matcher(location);
        if (location.isBlank()
                || location.chars().anyMatch(Character::isISOControl)
                || (!s3.matches() && location.matches("(?i)s3:.*|\\w+:/.*"))) {
            throw new IllegalArgumentException("--backups (expected: s3://BUCKET/PREFIX, or a directory)");
        } else if (s3.matches()) {
            options.put("type", "s3");
            options.put("bucket", s3.group(1));
            options.put("prefix", Objects.requireNonNullElse(s3.group(2), ""));
        } else {
            Path path = Path.of(location).toAbsolutePath().normalize();
            if (path.startsWith(files.shown("").toAbsolutePath().normalize())) {
                throw new IllegalArgumentException("--backups: " + location
                        + " would lie beside its keys: give a directory outside " + files.shown(""));
            }
            options.put("type", "directory");
            options.put("path", path.toString());
        }
    }

    /** Gathers the config's files. Returns false if the kit has this store already. */
    boolean write(Map<String, String> environment, InstantSource clock) throws IOException {
        String present = files.read(SharedFiles.BACKUP);
        if (present != null) {
            requireSameStore(
                    YamlSection.read(present, files.shown(SharedFiles.BACKUP).toString())
                            .section("store"));
            return false;
        }
        if (!options.containsKey("path")) {
            add(new AwsSettings(environment));
        }
        for (Map.Entry<String, String> file : named.entrySet()) {
            files.put(file.getKey(), file.getValue());
        }
        files.put(
                SharedFiles.BACKUP, SharedFiles.HEADING + store() + SharedFiles.keyService(files, "backup.key", clock));
        return true;
    }

    /** Creates the store's directory if it has one, and refuses a store that fails the trial. */
    void prepare(List<KitMember> members) throws IOException {
        String path = options.get("path");
        if (path != null) {
            prepareDirectory(Path.of(path), members);
        }
        tryStore();
    }

    private void requireSameStore(YamlSection store) throws IOException {
        for (Map.Entry<String, String> option : options.entrySet()) {
            String key = option.getKey();
            if (!option.getValue()
                    .equals(store.names().contains(key) ? store.text(key).replaceFirst("/+$", "") : "")) {
                throw new IOException("--backups names another store than " + files.shown(SharedFiles.BACKUP)
                        + ". Leave the flag out. To move the backups, edit that file first");
            }
        }
    }

    private void prepareDirectory(Path path, List<KitMember> members) throws IOException {
        if (!Files.isDirectory(path.resolveSibling("."))) {
            throw new IOException("--backups: there is no directory " + path.getParent() + ": create or mount it");
        }
        DurableFiles.createDirectories(path);
        if (!members.get(0).isLocal()) {
            warnings.accept("every machine must mount the same share at " + path
                    + ". Let the user garboard write to it, and add it to ReadWritePaths with systemctl edit garboard");
        }
    }

    private void add(AwsSettings aws) throws IOException {
        if (aws.endpoint().contains("@")) {
            throw new IOException(
                    "AWS's endpoint URL has a user name: remove it, and set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
        } else if (aws.endpoint().isEmpty() && aws.region().isEmpty()) {
            throw new IOException("--backups: set AWS_REGION for Amazon S3, or AWS_ENDPOINT_URL for another server");
        }
        options.put("endpoint", aws.endpoint());
        options.put("region", aws.region());
        aws.authorities().ifPresent(text -> addFile("caFile", AUTHORITIES, text));
        aws.lastingCredentials()
                .ifPresentOrElse(
                        text -> addFile("credentialsFile", CREDENTIALS, text),
                        () -> warnings.accept(
                                "AWS's settings have no lasting access key, so the members get none."
                                        + " Each needs credentials of its own, such as its machine's role, or it waits and does not serve"));
    }

    private void addFile(String option, String name, String text) {
        options.put(option, ConfigDirectory.PREFIX + name);
        named.put(name, text);
    }

    private String store() {
        return options.entrySet().stream()
                .filter(option -> !option.getValue().isEmpty())
                .map(option ->
                        "  " + option.getKey() + ": '" + option.getValue().replace("'", "''") + "'\n")
                .collect(Collectors.joining("", "store:\n", ""));
    }

    /** Opens the store as a member will, from files. Without a key service, it lists every cluster's backups. */
    private void tryStore() throws IOException {
        Path scratch = files.path(".trial");
        DurableFiles.createDirectories(scratch);
        try {
            for (Map.Entry<String, String> file : named.entrySet()) {
                DurableFiles.write(
                        scratch.resolve(file.getKey()), file.getValue().getBytes(UTF_8));
            }
            DurableFiles.write(scratch.resolve(SharedFiles.BACKUP), store().getBytes(UTF_8));
            BackupProviders providers = OtherProviders.backups(null);
            try (BackupStore store =
                    providers.open(BackupConfig.read(scratch.resolve(SharedFiles.BACKUP), providers))) {
                if (store.list().stream().anyMatch(EncryptedStore::isEncrypted)
                        || !Catalog.read(store).files().isEmpty()) {
                    throw new IOException(
                            "it has another cluster's backups. Give each cluster a prefix or directory of its own."
                                    + " To restore those backups, use the directory that garboard init wrote for their cluster");
                }
                roundTrip(store);
            }
        } catch (IOException | ConfigException e) {
            // The store's advice names a member's setting.
            String reason = ErrorText.of(e).replaceFirst("Set caFile (.*?), and restart", "Set AWS_CA_BUNDLE $1");
            throw new IOException("--backups: cannot use the store: " + reason, e);
        } finally {
            MoreFiles.deleteRecursively(scratch, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    private void roundTrip(BackupStore store) throws IOException {
        String name = "probe_" + UUID.randomUUID();
        byte[] content = name.getBytes(UTF_8);
        try (BackupStore.NewFile file = store.create(name)) {
            file.write(content);
            file.commit();
        }
        try (InputStream file = store.open(name)) {
            if (!Arrays.equals(content, file.readNBytes(content.length + 1))) {
                throw new IOException("it returned other bytes than were written to " + name);
            }
        } finally {
            try {
                store.delete(name);
            } catch (IOException e) {
                warnings.accept(
                        "the store refuses to delete " + name + ", so old backups will not expire: " + ErrorText.of(e));
            }
        }
    }
}

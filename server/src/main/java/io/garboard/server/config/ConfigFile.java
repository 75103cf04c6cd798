package io.garboard.server.config;

import io.garboard.config.ConfigDirectory;
import io.garboard.config.TextFiles;
import io.garboard.config.YamlDocument;
import io.garboard.server.flags.Flag;
import io.garboard.server.flags.FlagException;
import io.garboard.server.flags.FlagValues;
import io.garboard.server.flags.RemovedFlags;
import io.garboard.server.flags.RemovedFlags.Successor;
import io.garboard.server.flags.ServerFlags;
import io.garboard.server.flags.Suggestions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * Reads etcd's configuration file. A key is a flag's name; TLS, sockets and discovery have their own sections. A
 * duration is in Go's syntax, or in nanoseconds as etcd writes it. A list is a YAML list or comma-separated text. As in
 * etcd, an unknown key is normally not an error, but here it causes a warning, unless it is one of the {@link LostKeys}.
 */
final class ConfigFile {

    private final FlagValues.Builder values = new FlagValues.Builder();
    private final LostKeys lost = new LostKeys();
    private final List<String> warnings;
    private final Path file;

    private ConfigFile(Path file, List<String> warnings) {
        this.file = file;
        this.warnings = warnings;
    }

    /**
     * Reads {@code file}, and adds a message to {@code warnings} for each unknown or obsolete key.
     *
     * @param texts translates the file's texts
     * @param beside the command line and the environment, of which Garboard's own flags are added
     */
    static FlagValues read(Path file, UnaryOperator<String> texts, FlagValues beside, List<String> warnings)
            throws ConfigException {
        ConfigFile reader = parse(file, warnings);
        FlagValues inFile = reader.values
                .build()
                .mapTexts(texts.andThen(text -> ConfigDirectory.expand(text, file.toString()))::apply);
        FlagValues all = inFile.withOwnOf(beside);
        for (Flag flag : ServerFlags.all()) {
            if (!inFile.isEmpty(flag.name()) && !inFile.hasSameValue(flag.name(), all)) {
                throw new ConfigException("--" + flag.name() + " or " + flag.environmentVariable()
                        + " conflicts with another value in " + file + ": remove one of them");
            }
        }
        reader.lost.refuseIfMissed(all, file);
        return all;
    }

    /** Reads a partial configuration, such as a cluster file. */
    static FlagValues readPart(Path file, List<String> warnings) throws ConfigException {
        return parse(file, warnings).values.build();
    }

    private static ConfigFile parse(Path file, List<String> warnings) throws ConfigException {
        String text;
        try {
            text = TextFiles.read(file);
        } catch (IOException e) {
            throw new ConfigException("cannot read configuration file " + file + ": " + e.getMessage(), e);
        }
        ConfigFile reader = new ConfigFile(file, warnings);
        reader.readAll(text);
        return reader;
    }

    private void readAll(String text) throws ConfigException {
        YamlDocument document;
        try {
            document = new YamlDocument(text, file.toString());
        } catch (IOException e) {
            throw new ConfigException("improperly formatted configuration file: " + e.getMessage(), e);
        }
        warnings.addAll(document.ambiguities());
        document.ignored().forEach(lost::addIgnored);
        if (document.root().isEmpty()) {
            return;
        }
        for (NodeTuple field : fields(document.root().get(), "configuration")) {
            String key = YamlDocument.key(field);
            Map<String, String> section = ConfigKeys.SECTIONS.get(lower(key));
            if (section == null) {
                readFlag(lower(key), "", key, field.getValueNode());
            } else {
                readSection(key, section, field.getValueNode());
            }
        }
    }

    private void readSection(String name, Map<String, String> section, Node content) throws ConfigException {
        for (NodeTuple field : fields(content, name)) {
            String key = YamlDocument.key(field);
            String path = name + "." + key;
            // Reject unknown keys here: ignoring a misspelt time key would restore the newest state.
            if (!section.containsKey(lower(key))
                    && Set.of("restore", "continue-from").contains(lower(name))) {
                throw new ConfigException(
                        "unknown key " + path + " in " + file + ": expected one of " + new TreeSet<>(section.keySet()));
            }
            readFlag(section.getOrDefault(lower(key), lower(path)), name, key, field.getValueNode());
        }
    }

    /** Returns a mapping's fields with lower-case keys last, so that they override other spellings, as in etcd. */
    private List<NodeTuple> fields(Node node, String name) throws ConfigException {
        if (ConfigValues.isNull(node)) {
            return List.of();
        }
        if (!(node instanceof MappingNode mapping)) {
            throw new ConfigException("invalid " + name + " in " + file + ": expected a mapping of keys to values");
        }
        return mapping.getValue().stream()
                .sorted(Comparator.comparing(field -> YamlDocument.key(field).equals(lower(YamlDocument.key(field)))))
                .toList();
    }

    private static String lower(String key) {
        return key.toLowerCase(Locale.ROOT);
    }

    private void readFlag(String flagName, String section, String key, Node value) throws ConfigException {
        String shownAs = section.isEmpty() ? key : section + "." + key;
        Optional<Successor> successor = RemovedFlags.successor(flagName);
        Flag flag = successor
                .map(Successor::flag)
                .or(() -> ServerFlags.find(flagName))
                .orElse(null);
        if (flag == null) {
            skip(shownAs, value);
            lost.addUnknown(section, key, value);
            return;
        }
        Flag.Type type = successor.filter(Successor::isBoolean).isPresent() ? Flag.Type.BOOL : flag.type();
        String text = ConfigValues.text(flag.name(), type, value);
        if (flagName.contains("-cert-allowed-")
                && text.isEmpty()
                && value instanceof SequenceNode list
                && !list.getValue().isEmpty()) {
            // A template writes an empty name for an unset variable. etcd then rejects every certificate, whereas
            // ignoring the key would accept every certificate.
            throw new ConfigException(
                    shownAs + " in " + file + " has only an empty name: give a name, or remove the key");
        }
        if (flagName.equals("restore-to-revision") && text.isEmpty()) {
            // Record an empty value as an explicit 0, since only a missing key may select the newest backup.
            text = "0";
        }
        // As in etcd, an empty value keeps the default, so a sample file with empty values works.
        if (text.isEmpty()
                && (successor.isPresent()
                        || type == Flag.Type.STRINGS
                        || !flag.defaultText().isEmpty())) {
            return;
        }
        try {
            if (successor.isPresent()) {
                warnings.add(successor.get().set(values, text));
            } else if (flagName.equals("client-cert-allowed-cn") && value instanceof SequenceNode list) {
                // Do not split at commas: a common name may contain one, and its parts must not be admitted.
                values.setItems(flag, ConfigValues.items(list));
            } else if (flagName.equals("backend-option") && value instanceof MappingNode options) {
                values.setItems(
                        flag,
                        ConfigValues.items(options).stream().map(String::strip).toList());
            } else if (lower(shownAs).endsWith(".allowedcn")) {
                values.setItems(flag, List.of(text));
            } else {
                values.set(flag, text);
            }
        } catch (FlagException e) {
            throw new ConfigException(
                    "invalid value \"" + text + "\" for " + shownAs + " in " + file + ": " + e.getMessage()
                            + ConfigValues.expected(type),
                    e);
        }
    }

    private void skip(String key, Node value) throws ConfigException {
        String instead = ConfigKeys.UNSUPPORTED.get(lower(key));
        if (instead != null
                && !ConfigValues.text(instead, Flag.Type.STRINGS, value).isEmpty()) {
            throw new ConfigException(key + " in " + file + " restricts access but is not supported: use " + instead);
        }
        RemovedFlags.reason(key)
                .ifPresentOrElse(
                        reason -> warnings.add(key + " in " + file + " has no effect: " + reason),
                        () -> warnOfUnknown(key));
    }

    private void warnOfUnknown(String key) {
        warnings.add("unknown key " + key + " in " + file
                + Suggestions.nearest(key, ServerFlags.names())
                        .map(meant -> " (did you mean " + meant + "?)")
                        .orElse(""));
    }
}

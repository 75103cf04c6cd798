package io.garboard.server.config;

import io.garboard.config.YamlDocument;
import io.garboard.server.flags.Flag;
import io.garboard.server.flags.FlagValues;
import io.garboard.server.flags.NearMisses;
import io.garboard.server.flags.ServerFlags;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;

/**
 * Collects the keys of a configuration file that take no effect: misspelt, misplaced or overridden. Fails if one of them
 * is a setting that the server {@linkplain NearMisses#isLost must not run without}.
 */
final class LostKeys {

    private record Key(String path, Flag meant, String text, String advice) {}

    private final List<Key> keys = new ArrayList<>();

    /** @param section the key of the mapping that has the key; empty at the top */
    void addUnknown(String section, String key, Node value) {
        Optional<String> meantSection = NearMisses.among(key, ConfigKeys.SECTIONS.keySet());
        if (meantSection.isPresent()) {
            addSection(
                    meantSection.get(),
                    key,
                    value,
                    "is unknown: name the section " + meantSection.get() + ", without indentation");
            return;
        }
        meant(section, key)
                .ifPresent(flag -> add(
                        section.isEmpty() ? key : section + "." + key,
                        flag,
                        value,
                        "is unknown: write " + spelling(section, flag)));
    }

    void addIgnored(YamlDocument.Ignored ignored) {
        String key = YamlDocument.key(ignored.field());
        Node value = ignored.field().getValueNode();
        String advice = "is overridden by the same key, or follows a second ---: give it once, in the first document";
        if (ConfigKeys.SECTIONS.containsKey(lower(key))) {
            addSection(lower(key), key, value, advice);
        } else {
            meant(ignored.section(), key).ifPresent(flag -> add(key, flag, value, advice));
        }
    }

    private void addSection(String section, String shownAs, Node content, String advice) {
        if (content instanceof MappingNode mapping) {
            for (NodeTuple field : mapping.getValue()) {
                if (field.getKeyNode() instanceof ScalarNode key) {
                    meant(section, key.getValue()).ifPresent(flag -> add(shownAs, flag, field.getValueNode(), advice));
                }
            }
        }
    }

    private void add(String path, Flag meant, Node value, String advice) {
        // A collection is not rendered: in a second document it has not been checked, and may contain itself.
        String text = value instanceof ScalarNode
                ? ConfigValues.text(meant.name(), meant.type(), value)
                : ConfigValues.isEmptyCollection(value) ? "" : "a collection";
        keys.add(new Key(path, meant, text, advice));
    }

    private static Optional<Flag> meant(String section, String key) {
        Map<String, String> known = ConfigKeys.SECTIONS.getOrDefault(lower(section), Map.of());
        String side = lower(section).replaceFirst("^(client|peer)?.*", "$1");
        return NearMisses.among(key, known.keySet())
                .map(known::get)
                .map(ServerFlags::get)
                // As in crl-file, backup, or console-token-file without its last word.
                .or(() -> List.of(side + key, key, side + key + "file", key + "file", key + "config").stream()
                        .flatMap(name -> NearMisses.flag(name).stream())
                        .findFirst());
    }

    private static String spelling(String section, Flag flag) {
        return ConfigKeys.SECTIONS.getOrDefault(lower(section), Map.of()).entrySet().stream()
                .filter(entry -> entry.getValue().equals(flag.name()))
                .map(Map.Entry::getKey)
                .findFirst()
                .orElse(flag.name() + (section.isEmpty() ? "" : " without indentation"));
    }

    void refuseIfMissed(FlagValues inForce, Path file) throws ConfigException {
        for (Key key : keys) {
            if (NearMisses.isLost(key.meant(), key.text(), inForce)) {
                throw new ConfigException("the key " + key.path() + " in " + file + " " + key.advice()
                        + ". Otherwise --" + key.meant().name() + " would not be in force");
            }
        }
    }

    private static String lower(String key) {
        return key.toLowerCase(Locale.ROOT);
    }
}

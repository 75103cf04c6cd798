package io.garboard.config;

import io.garboard.config.YamlSection.InvalidConfigException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.schema.JsonSchema;

/**
 * Parses a YAML configuration file much as etcd does: the first document counts, merge keys apply, and the last of
 * duplicate keys wins. Errors name the line without quoting it, since it may hold a password.
 */
public final class YamlDocument {

    private static final int DEPTH_MAX = 100;

    private final String file;
    private final List<String> ambiguities = new ArrayList<>();
    private final List<Ignored> ignored = new ArrayList<>();
    private final Optional<Node> root;

    /** Parses {@code text}. Error messages use {@code file} as its name. */
    public YamlDocument(String text, String file) throws InvalidConfigException {
        this.file = file;
        List<Node> documents = compose(text);
        this.root = documents.stream().findFirst();
        if (root.isPresent()) {
            resolve(root.get(), "", 0);
        }
        if (documents.size() > 1) {
            ambiguities.add(at(documents.get(1)) + "only the first YAML document is read; remove the --- above");
            for (Node later : documents.subList(1, documents.size())) {
                if (later instanceof MappingNode mapping) {
                    mapping.getValue().stream()
                            .filter(field -> field.getKeyNode() instanceof ScalarNode)
                            .forEach(field -> ignored.add(new Ignored("", field)));
                }
            }
        }
    }

    /**
     * A field that {@link #root} lacks, for one of the {@link #ambiguities}.
     *
     * @param section the key of the mapping that had it; empty at the top
     */
    public record Ignored(String section, NodeTuple field) {}

    public List<Ignored> ignored() {
        return List.copyOf(ignored);
    }

    /** Returns the root node; empty for an empty file. All mappings have unique scalar keys and no merge keys. */
    public Optional<Node> root() {
        return root;
    }

    /** Returns a message for each value that was ignored: a duplicate key, a merge conflict or a second document. */
    public List<String> ambiguities() {
        return List.copyOf(ambiguities);
    }

    public static String key(NodeTuple field) {
        return ((ScalarNode) field.getKeyNode()).getValue();
    }

    private List<Node> compose(String text) throws InvalidConfigException {
        // The JSON schema leaves merge keys to flatten: the parser's own merging would hide their conflicts.
        LoadSettings settings =
                LoadSettings.builder().setSchema(new JsonSchema()).build();
        try {
            List<Node> documents = new ArrayList<>();
            new Compose(settings).composeAllFromString(text).forEach(documents::add);
            documents.removeIf(document -> document.getTag().equals(Tag.NULL));
            return documents;
        } catch (MarkedYamlEngineException e) {
            // Omit the alias's name: it may be an unquoted password that starts with *.
            String problem = e.getProblem().replaceFirst("(undefined alias).*", "$1");
            throw new InvalidConfigException(file + " is not YAML" + line(e.getProblemMark()) + ": " + problem
                    + "; check indentation and quotes");
        } catch (YamlEngineException e) {
            throw new InvalidConfigException(file + " is not YAML: " + e.getMessage(), e);
        }
    }

    private void resolve(Node node, String section, int depth) throws InvalidConfigException {
        if (depth > DEPTH_MAX) {
            throw new InvalidConfigException(at(node) + "nested too deeply; remove the alias that contains itself");
        }
        if (node instanceof SequenceNode sequence) {
            for (Node item : sequence.getValue()) {
                resolve(item, section, depth + 1);
            }
        } else if (node instanceof MappingNode mapping) {
            for (NodeTuple field : mapping.getValue()) {
                resolve(
                        field.getValueNode(),
                        field.getKeyNode() instanceof ScalarNode key ? key.getValue() : "",
                        depth + 1);
            }
            mapping.setValue(flatten(mapping, section));
        }
    }

    private List<NodeTuple> flatten(MappingNode mapping, String section) throws InvalidConfigException {
        Map<String, NodeTuple> own = new LinkedHashMap<>();
        Map<String, NodeTuple> all = new LinkedHashMap<>();
        for (NodeTuple field : mapping.getValue()) {
            if (!(field.getKeyNode() instanceof ScalarNode key)) {
                throw new InvalidConfigException(at(field.getKeyNode()) + "a key must be a single value");
            }
            if (key.getValue().equals("<<")) {
                for (NodeTuple merged : merged(field.getValueNode())) {
                    // Ambiguous: in YAML the explicit key wins, but in etcd's parser the later one does.
                    if (noteConflict(own.get(key(merged)), merged, "overrides a later merge key; put << first")) {
                        ignored.add(new Ignored(section, merged));
                    }
                    all.put(key(merged), merged);
                }
            } else {
                NodeTuple earlier = own.put(key.getValue(), field);
                if (earlier != null && noteConflict(earlier, field, "is duplicated; remove one")) {
                    ignored.add(new Ignored(section, earlier));
                }
            }
        }
        all.putAll(own);
        return new ArrayList<>(all.values());
    }

    private List<NodeTuple> merged(Node value) throws InvalidConfigException {
        Map<String, NodeTuple> fields = new LinkedHashMap<>();
        for (Node source : value instanceof SequenceNode list ? list.getValue() : List.of(value)) {
            if (!(source instanceof MappingNode mapping)) {
                throw new InvalidConfigException(at(source) + "<< takes a mapping or a list of them, as in <<: *name");
            }
            mapping.getValue().forEach(field -> fields.putIfAbsent(key(field), field));
        }
        return List.copyOf(fields.values());
    }

    private boolean noteConflict(@Nullable NodeTuple earlier, NodeTuple later, String message) {
        if (earlier == null || isSame(earlier.getValueNode(), later.getValueNode())) {
            return false;
        }
        ambiguities.add(at(earlier.getKeyNode()) + "'" + key(earlier) + "' " + message);
        return true;
    }

    private static boolean isSame(Node one, Node other) {
        return one instanceof ScalarNode a
                && other instanceof ScalarNode b
                && a.getValue().equals(b.getValue());
    }

    private String at(Node node) {
        return file + line(node.getStartMark()) + ": ";
    }

    static String line(Optional<Mark> mark) {
        return mark.map(at -> ", line " + (at.getLine() + 1)).orElse("");
    }
}

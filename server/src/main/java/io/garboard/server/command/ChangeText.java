package io.garboard.server.command;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.github.difflib.DiffUtils;
import com.github.difflib.UnifiedDiffUtils;
import com.github.difflib.algorithm.myers.MyersDiffWithLinearSpace;
import com.google.protobuf.ByteString;
import io.garboard.kubernetes.ObjectText;
import io.garboard.undelete.history.Change;
import io.garboard.undelete.history.Difference;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Says what a change did to an object: in a line, as JSON, or as a unified diff. */
final class ChangeText {
    private static final int SHOWN_MAX = 6;
    private static final int VALUE_CHARS_MAX = 60;
    private static final int CONTEXT_LINES = 3;

    private ChangeText() {}

    static String summary(Change change) {
        List<String> parts = new ArrayList<>(change.details());
        change.fields().stream()
                .sorted(Comparator.comparing(Difference::isStatus))
                .limit(SHOWN_MAX)
                .forEach(field -> parts.add(field.path() + ": " + describe(field)));
        if (change.fields().size() > SHOWN_MAX) {
            parts.add((change.fields().size() - SHOWN_MAX) + " more");
        }
        return String.join(", ", parts);
    }

    private static String describe(Difference field) {
        String before = shortText(field.before());
        String after = shortText(field.after());
        if (field.type() != Difference.Type.CHANGED) {
            return (typeOf(field) + " " + before + after).stripTrailing();
        }
        return before.isEmpty() || after.isEmpty() ? typeOf(field) : before + " -> " + after;
    }

    /** Returns an empty string for a value that is absent, hidden or long. */
    private static String shortText(@Nullable Object value) {
        String text = value == null
                ? ""
                : value instanceof String plain && !plain.isEmpty() ? plain : new POJONode(value).toString();
        return text.length() > VALUE_CHARS_MAX ? "" : text;
    }

    private static String typeOf(Difference field) {
        return field.type().name().toLowerCase(Locale.ROOT);
    }

    static void addFields(Change change, ArrayNode json) {
        for (Difference field : change.fields()) {
            ObjectNode item = json.addObject().put("path", field.path()).put("change", typeOf(field));
            if (field.before() != null) {
                item.putPOJO("old", field.before());
            }
            if (field.after() != null) {
                item.putPOJO("new", field.after());
            }
        }
    }

    /** Returns the lines of the diff; none for a Secret. A creation or a deletion is compared with an empty file. */
    static List<String> diff(Change change, String name) {
        List<String> before = lines(change.previous());
        List<String> after = lines(change.value());
        List<String> diff = UnifiedDiffUtils.generateUnifiedDiff(
                name + "@" + (change.revision() - 1),
                name + "@" + change.revision(),
                before,
                DiffUtils.diff(before, after, new MyersDiffWithLinearSpace<>()),
                CONTEXT_LINES);
        return diff.isEmpty() && !before.isEmpty() && !change.fields().isEmpty()
                ? List.of("# The YAML is cut off before the changed fields. -w json has their values.")
                : removalsFirst(diff);
    }

    /** The algorithm may put an added line before the one that it replaces. */
    private static List<String> removalsFirst(List<String> diff) {
        List<String> sorted = new ArrayList<>();
        List<String> added = new ArrayList<>();
        for (String line : diff) {
            if (line.startsWith("+")) {
                added.add(line);
                continue;
            } else if (!line.startsWith("-")) {
                sorted.addAll(added);
                added.clear();
            }
            sorted.add(line);
        }
        sorted.addAll(added);
        return sorted;
    }

    private static List<String> lines(ByteString value) {
        return value.isEmpty() ? List.of() : ObjectText.yaml(value).lines().toList();
    }
}

package io.garboard.undelete.history;

import com.fasterxml.jackson.databind.node.POJONode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Says in a line what a change did to an object. */
public final class ChangeSummary {
    private static final int SHOWN_MAX = 6;
    private static final int VALUE_CHARS_MAX = 60;

    private ChangeSummary() {}

    public static String of(Change change) {
        if (change.isStatusOnly() && change.fields().isEmpty()) {
            return "only managedFields or generation";
        }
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
            return (field.verb() + " " + before + after).stripTrailing();
        }
        return before.isEmpty() || after.isEmpty() ? field.verb() : before + " -> " + after;
    }

    /** Returns an empty string for a value that is absent, hidden or long. */
    private static String shortText(@Nullable Object value) {
        String text = value == null
                ? ""
                : value instanceof String plain && !plain.isEmpty() ? plain : new POJONode(value).toString();
        return text.length() > VALUE_CHARS_MAX ? "" : text;
    }
}

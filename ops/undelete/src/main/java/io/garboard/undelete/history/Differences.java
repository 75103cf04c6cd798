package io.garboard.undelete.history;

import io.garboard.kubernetes.KubernetesObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

final class Differences {
    private static final int SHOWN_MAX = 6;
    private static final int VALUE_CHARS_MAX = 60;
    private static final Set<String> BOOKKEEPING =
            Set.of("metadata.generation", "metadata.managedFields", "metadata.resourceVersion");

    private final boolean showValues;
    private final List<String> shown = new ArrayList<>();
    private int count;

    private Differences(boolean showValues) {
        this.showValues = showValues;
    }

    static List<String> of(KubernetesObject before, KubernetesObject after, boolean showValues) {
        Differences differences = new Differences(showValues);
        differences.compare("", before.fields(), after.fields());
        if (differences.count > SHOWN_MAX) {
            differences.shown.add((differences.count - SHOWN_MAX) + " more");
        }
        return differences.shown;
    }

    private void compare(String path, @Nullable Object before, @Nullable Object after) {
        if (Objects.equals(before, after) || BOOKKEEPING.contains(path)) {
            return;
        }
        if (Objects.requireNonNullElse(before, Map.of()) instanceof Map<?, ?> old
                && Objects.requireNonNullElse(after, Map.of()) instanceof Map<?, ?> now) {
            Stream.concat(old.keySet().stream(), now.keySet().stream())
                    .map(String::valueOf)
                    .distinct()
                    .sorted()
                    .forEach(name -> compare(path.isEmpty() ? name : path + "." + name, old.get(name), now.get(name)));
        } else if (before instanceof List<?> old && after instanceof List<?> now && old.size() == now.size()) {
            for (int i = 0; i < old.size(); i++) {
                compare(path + "[" + i + "]", old.get(i), now.get(i));
            }
        } else if (++count <= SHOWN_MAX) {
            boolean hasValues = showValues && isShort(before) && isShort(after);
            shown.add(
                    hasValues
                            ? path + ": " + Objects.toString(before, "unset") + " -> "
                                    + Objects.toString(after, "unset")
                            : path);
        }
    }

    private static boolean isShort(@Nullable Object value) {
        return value == null
                || value instanceof Number
                || value instanceof Boolean
                || (value instanceof String text && text.length() <= VALUE_CHARS_MAX);
    }
}

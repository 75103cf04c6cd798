package io.garboard.undelete.history;

import com.google.common.base.Ascii;
import io.garboard.kubernetes.KubernetesObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Compares two versions of an object, field by field. */
final class Differences {
    private static final Set<String> BOOKKEEPING =
            Set.of("metadata.generation", "metadata.managedFields", "metadata.resourceVersion");

    // Anyone who may write an object chooses its fields, and the console compares them in the member.
    private static final int FIELDS_MAX = 1_000;
    private static final int PATH_CHARS_MAX = 512;

    private final boolean showValues;
    private final List<Difference> found = new ArrayList<>();

    private Differences(boolean showValues) {
        this.showValues = showValues;
    }

    static List<Difference> of(KubernetesObject before, KubernetesObject after, boolean showValues) {
        Differences differences = new Differences(showValues);
        differences.compare("", before.fields(), after.fields());
        if (differences.found.size() > FIELDS_MAX) {
            differences.found.set(FIELDS_MAX, new Difference("(further fields)", Difference.Type.CHANGED, null, null));
        }
        return differences.found;
    }

    private void compare(String whole, @Nullable Object before, @Nullable Object after) {
        String path = Ascii.truncate(whole, PATH_CHARS_MAX, "...");
        if (found.size() > FIELDS_MAX || Objects.equals(before, after) || BOOKKEEPING.contains(path)) {
            return;
        }
        if (Objects.requireNonNullElse(before, Map.of()) instanceof Map<?, ?> old
                && Objects.requireNonNullElse(after, Map.of()) instanceof Map<?, ?> now
                && !old.equals(now)) {
            Stream.concat(old.keySet().stream(), now.keySet().stream())
                    .map(String::valueOf)
                    .distinct()
                    .sorted()
                    .forEach(name -> compare(path.isEmpty() ? name : path + "." + name, old.get(name), now.get(name)));
        } else if (Objects.requireNonNullElse(before, List.of()) instanceof List<?> old
                && Objects.requireNonNullElse(after, List.of()) instanceof List<?> now
                && !old.equals(now)) {
            compareItems(path, old, now);
        } else {
            add(path, before, after);
        }
    }

    /** Skips the items that both lists end with, so that an insertion does not look like a change of those after it. */
    private void compareItems(String path, List<?> old, List<?> now) {
        int oldEnd = old.size();
        int nowEnd = now.size();
        while (oldEnd > 0 && nowEnd > 0 && Objects.equals(old.get(oldEnd - 1), now.get(nowEnd - 1))) {
            oldEnd--;
            nowEnd--;
        }
        for (int i = 0; i < Math.max(oldEnd, nowEnd) && found.size() <= FIELDS_MAX; i++) {
            String item = path + "[" + i + "]";
            if (i < oldEnd && i < nowEnd) {
                compare(item, old.get(i), now.get(i));
            } else {
                add(item, i < oldEnd ? old.get(i) : null, i < nowEnd ? now.get(i) : null);
            }
        }
    }

    private void add(String path, @Nullable Object before, @Nullable Object after) {
        Difference.Type type = before == null
                ? Difference.Type.ADDED
                : after == null ? Difference.Type.REMOVED : Difference.Type.CHANGED;
        found.add(showValues ? new Difference(path, type, before, after) : new Difference(path, type, null, null));
    }
}

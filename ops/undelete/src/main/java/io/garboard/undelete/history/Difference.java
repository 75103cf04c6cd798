package io.garboard.undelete.history;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * One field that differs between two versions of an object. Values are strings, numbers, booleans, lists or maps.
 *
 * @param path such as {@code spec.ports[0].port}; the index of a removed item is its old one
 * @param before null if the field was added, and in a Secret
 * @param after null if the field was removed, and in a Secret
 */
public record Difference(
        String path,
        Type type,
        @Nullable Object before,
        @Nullable Object after) {

    public enum Type {
        ADDED,
        REMOVED,
        CHANGED
    }

    /** Returns "added", "removed" or "changed". */
    public String verb() {
        return type.name().toLowerCase(Locale.ROOT);
    }

    /** Whether controllers write the field to report or to keep their own records. */
    public boolean isStatus() {
        return path.matches("(?s)status([.\\[].*)?")
                || path.equals("metadata.annotations.deployment.kubernetes.io/revision")
                || path.equals("metadata.annotations.endpoints.kubernetes.io/last-change-trigger-time");
    }
}

package io.garboard.core.service;

import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds the {@code --etcd-prefix} of control planes in a store: each has keys below {@code PREFIX/namespaces/}. */
public final class ControlPlanes {

    public static final String NAMESPACES = "/namespaces/";

    private static final int SEGMENTS_MAX = 3;
    // These limit the search in a store with many keys that are not Kubernetes'.
    private static final int MISSES_PER_PARENT_MAX = 200;
    private static final int MISSES_MAX = 1_000;

    private ControlPlanes() {}

    /** Returns the first key from {@code start} on and before {@code end}, or null. */
    @FunctionalInterface
    public interface Keys<E extends Exception> {
        @Nullable
        ByteString first(ByteString start, ByteString end) throws IOException, E;

        /** Whether the range of a prefix's namespaces has one. By default any key counts, whatever its value. */
        default boolean hasNamespace(ByteString start, ByteString end) throws IOException, E {
            return first(start, end) != null;
        }
    }

    /**
     * The result of a search.
     *
     * @param isComplete false if it has stopped at a limit, so that there may be more control planes
     */
    public record Found(List<String> prefixes, boolean isComplete) {}

    /** Returns up to {@code limit} prefixes without a final slash, those with fewer segments first. */
    public static <E extends Exception> Found find(Keys<E> keys, int limit) throws IOException, E {
        List<String> found = new ArrayList<>();
        Deque<String> parents = new ArrayDeque<>(List.of(""));
        int misses = 0;
        boolean isComplete = true;
        while (!parents.isEmpty()) {
            String parent = parents.remove();
            ByteString end = Ranges.prefixEnd(bytes(parent + "/"));
            ByteString key = keys.first(bytes(parent + "/"), end);
            int missesMax = Math.min(MISSES_MAX, misses + MISSES_PER_PARENT_MAX);
            while (key != null && found.size() < limit && misses < missesMax) {
                String text = key.toString(StandardCharsets.ISO_8859_1);
                int slash = text.indexOf('/', parent.length() + 1);
                String child = slash < 0 ? "" : text.substring(0, slash);
                if (isPrefix(child) && exists(keys, child)) {
                    found.add(child);
                } else {
                    misses++;
                    if (isPrefix(child) && isPrefix(child + "/deeper")) {
                        parents.add(child);
                    }
                }
                key = keys.first(slash < 0 ? bytes(text + "\0") : Ranges.prefixEnd(bytes(child + "/")), end);
            }
            isComplete &= key == null;
        }
        return new Found(found, isComplete);
    }

    /** Returns the prefix of the control plane that the key belongs to. */
    public static <E extends Exception> Optional<String> containing(Keys<E> keys, ByteString key)
            throws IOException, E {
        String text = key.toString(StandardCharsets.ISO_8859_1);
        for (int slash = text.indexOf('/', 1); slash > 0; slash = text.indexOf('/', slash + 1)) {
            String prefix = text.substring(0, slash);
            if (isPrefix(prefix) && exists(keys, prefix)) {
                return Optional.of(prefix);
            }
        }
        return Optional.empty();
    }

    private static <E extends Exception> boolean exists(Keys<E> keys, String prefix) throws IOException, E {
        ByteString namespaces = bytes(prefix + NAMESPACES);
        return keys.hasNamespace(namespaces, Ranges.prefixEnd(namespaces));
    }

    private static boolean isPrefix(String path) {
        return path.matches("(/[\\w.:@-]+){1," + SEGMENTS_MAX + "}");
    }

    private static ByteString bytes(String latin1) {
        return ByteString.copyFrom(latin1, StandardCharsets.ISO_8859_1);
    }
}

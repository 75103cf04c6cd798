package io.garboard.undelete.plan;

import com.google.protobuf.ByteString;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.names.Registry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that kube-apiserver can still decrypt a value that it encrypted, since one unreadable value fails every list
 * of that resource. The API server's configuration is not accessible, so its keys are inferred from the live values.
 */
final class ApiServerKeys {
    /** Matches the prefix of a value that kube-apiserver encrypted: {@code k8s:enc:PROVIDER:VERSION:NAME:}. */
    private static final Pattern HEADER = Pattern.compile("k8s:enc:(\\w+):v\\d+:([ -9;-~]+):");

    private static final int HEADER_BYTES_MAX = 512;

    private final Registry registry;
    private final LiveCluster cluster;
    private final Set<String> confirmed;
    private final Map<List<String>, Boolean> abandoned = new HashMap<>();

    /** @param confirmed the encryption keys that kube-apiserver has, according to {@code --apiserver-key} */
    ApiServerKeys(Registry registry, LiveCluster cluster, Set<String> confirmed) {
        this.registry = registry;
        this.cluster = cluster;
        this.confirmed = confirmed;
    }

    /** Returns the value's encryption key as {@code PROVIDER:NAME}; empty if kube-apiserver did not encrypt it. */
    static String keyOf(ByteString value) {
        Matcher header = HEADER.matcher(
                value.substring(0, Math.min(value.size(), HEADER_BYTES_MAX)).toString(StandardCharsets.ISO_8859_1));
        return header.lookingAt() ? header.group(1) + ":" + header.group(2) : "";
    }

    Optional<String> conflict(ByteString key, ByteString value) throws IOException {
        String name = keyOf(value);
        String directory = registry.directoryOf(key);
        if (name.isEmpty() || directory == null || confirmed.contains(name) || !isAbandoned(directory, name)) {
            return Optional.empty();
        }
        return Optional.of(
                "kube-apiserver encrypted it with " + name + ", which no live object of its resource uses. Check that"
                        + " its EncryptionConfiguration has that key, then give --apiserver-key " + name);
    }

    /** Whether the resource has live objects, and none of them is encrypted with the named key. */
    private boolean isAbandoned(String directory, String name) throws IOException {
        List<String> cacheKey = List.of(directory, name);
        if (!abandoned.containsKey(cacheKey)) {
            abandoned.put(cacheKey, false);
            cluster.forEach(registry.directory(directory), 0, row -> {
                boolean isOther = !keyOf(row.getValue()).equals(name);
                abandoned.put(cacheKey, isOther);
                return isOther;
            });
        }
        return abandoned.getOrDefault(cacheKey, true);
    }
}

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
 * Checks that kube-apiserver can still read a value, encrypted or not, since one unreadable value fails every list
 * of that resource. The API server's configuration is not accessible, so its keys are inferred from the live values.
 */
final class ApiServerKeys {
    /** Matches the prefix of a value that kube-apiserver encrypted: {@code k8s:enc:PROVIDER:VERSION:NAME:}. */
    private static final Pattern HEADER = Pattern.compile("k8s:enc:(\\w+):v\\d+:([ -9;-~]+):");

    /** The provider without which kube-apiserver rejects a value in clear, once it encrypts the resource. */
    private static final String IDENTITY = "identity";

    /** Confirms, in the place of a key, that kube-apiserver reads a format that this command does not know. */
    private static final String UNKNOWN_FORMAT = "unknown-format";

    private static final int HEADER_BYTES_MAX = 512;

    private final Registry registry;
    private final LiveCluster cluster;
    private final Set<String> confirmed;
    /** Whether live objects use a key, by the resource's directory and the key's name. */
    private final Map<List<String>, Use> uses = new HashMap<>();

    private enum Use {
        NO_OBJECTS,
        USED,
        ABANDONED
    }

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

    private static String providerOf(ByteString value) {
        String name = keyOf(value);
        return name.isEmpty() ? IDENTITY : name;
    }

    private boolean hasUnknownFormat(ByteString key, ByteString value) {
        return keyOf(value).isEmpty() && registry.isOpaque(key, value);
    }

    /** Describes why kube-apiserver may be unable to read an object's value. */
    Optional<String> conflict(ByteString key, ByteString value) throws IOException {
        String name = providerOf(value);
        String directory = registry.directoryOf(key);
        if (directory != null
                && hasUnknownFormat(key, value)
                && !confirmed.contains(UNKNOWN_FORMAT)
                && use(directory, UNKNOWN_FORMAT) != Use.USED) {
            return Optional.of("it has an unknown format, which no live object of its resource has. Check that"
                    + " kube-apiserver reads that format, then give --apiserver-key " + UNKNOWN_FORMAT);
        }
        if (directory == null || confirmed.contains(name) || !isAbandoned(directory, name)) {
            return Optional.empty();
        }
        return Optional.of((name.equals(IDENTITY)
                        ? "it is in clear, while kube-apiserver encrypts the live objects. Check that its EncryptionConfiguration has the provider identity"
                        : "kube-apiserver encrypted it with " + name
                                + ", which no live object of its resource uses. Check that its EncryptionConfiguration has that key")
                + ", then give --apiserver-key " + name);
    }

    /**
     * A resource without live objects is judged by others. Namespaces are encrypted only by a wildcard, which covers
     * it too. And whoever encrypts anything encrypts Secrets.
     */
    private boolean isAbandoned(String directory, String name) throws IOException {
        Use own = use(directory, name);
        if (own != Use.NO_OBJECTS) {
            return own == Use.ABANDONED;
        }
        if (use("namespaces", IDENTITY) == Use.ABANDONED) {
            return use("namespaces", name) == Use.ABANDONED;
        }
        return !name.equals(IDENTITY) && use("secrets", name) == Use.ABANDONED;
    }

    private Use use(String directory, String name) throws IOException {
        List<String> cacheKey = List.of(directory, name);
        Use known = uses.get(cacheKey);
        if (known == null) {
            Use[] found = {Use.NO_OBJECTS};
            cluster.forEach(registry.directory(directory), 0, row -> {
                boolean isUsed = name.equals(UNKNOWN_FORMAT)
                        ? hasUnknownFormat(row.getKey(), row.getValue())
                        : providerOf(row.getValue()).equals(name);
                found[0] = isUsed ? Use.USED : Use.ABANDONED;
                return found[0] != Use.USED;
            });
            known = found[0];
            uses.put(cacheKey, known);
        }
        return known;
    }
}

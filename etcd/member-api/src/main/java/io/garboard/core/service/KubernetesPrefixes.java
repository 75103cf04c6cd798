package io.garboard.core.service;

import com.google.protobuf.ByteString;
import io.garboard.core.encryption.rules.KeyPrefixes;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/** The key prefixes of Kubernetes control planes, from the {@code --kubernetes-prefix} setting. Immutable. */
public final class KubernetesPrefixes {

    /** The key that kube-apiserver writes, outside its prefix, before each compaction. */
    public static final ByteString COMPACTION_KEY = ByteString.copyFromUtf8("compact_rev_key");

    /** kube-apiserver's default {@code --etcd-prefix}. */
    public static final String REGISTRY = "/registry";

    public static final KubernetesPrefixes DEFAULT = of(List.of(REGISTRY));

    private static final ByteString ANY_NAME = ByteString.copyFromUtf8("\0");

    private final List<String> prefixes;
    private final KeyPrefixes matcher;

    private KubernetesPrefixes(List<String> prefixes) {
        this.prefixes = prefixes;
        this.matcher = KeyPrefixes.of(prefixes.stream().map(KeyPrefixes::parse).toList());
    }

    /** Creates a set, adding missing slashes as kube-apiserver does. A {@code *} ending a segment is a wildcard. */
    public static KubernetesPrefixes of(List<String> etcdPrefixes) {
        return new KubernetesPrefixes(etcdPrefixes.stream()
                .map(prefix -> ("/" + prefix + "/").replaceAll("/+", "/"))
                .distinct()
                .toList());
    }

    public KubernetesPrefixes and(String... etcdPrefixes) {
        return of(Stream.concat(prefixes.stream(), Stream.of(etcdPrefixes)).toList());
    }

    /** Returns these prefixes plus OpenShift's, so that its resources can be named without configuration. */
    public KubernetesPrefixes andWellKnown() {
        return and("/kubernetes.io", "/openshift.io");
    }

    /** Returns the prefixes, each with a trailing slash. */
    public List<String> prefixes() {
        return prefixes;
    }

    /** Returns each prefix up to its first wildcard. */
    public List<ByteString> literalParts() {
        return prefixes.stream()
                .map(prefix -> KeyPrefixes.literalPart(KeyPrefixes.parse(prefix)))
                .distinct()
                .toList();
    }

    /** Returns the prefix under which each control plane stores its Secrets. */
    public List<String> secretPrefixes() {
        return prefixes.stream().map(prefix -> prefix + "secrets/").toList();
    }

    public boolean contains(ByteString key) {
        return matcher.match(key);
    }

    /** Parses any key, using the longest matching prefix. Bytes that are not valid UTF-8 are replaced. */
    public KubernetesKey parse(ByteString key) {
        int length = matcher.longestMatch(key);
        return length < 0
                ? KubernetesKey.outside(key.toStringUtf8())
                : KubernetesKey.within(
                        key.substring(0, Math.max(1, length - 1)).toStringUtf8(),
                        key.substring(length).toStringUtf8());
    }

    /** Parses a key prefix, which must end with a slash or be empty. The result has no object name. */
    public KubernetesKey parseDirectory(ByteString prefix) {
        KubernetesKey any = parse(prefix.concat(ANY_NAME));
        // If the prefix ends before the resource, the placeholder name is parsed as the resource, so drop it.
        return new KubernetesKey(
                any.controlPlane(), any.resource().indexOf(0) < 0 ? any.resource() : "", any.namespace(), "");
    }

    /**
     * Returns the prefix that all keys of the key's resource share. That is the key itself if nothing follows the
     * resource, and the key's first byte if it has no slash.
     */
    public ByteString resourcePrefix(ByteString key) {
        String text = key.toString(StandardCharsets.ISO_8859_1);
        int start = matcher.longestMatch(key);
        if (start < 0) {
            start = text.startsWith("/") ? 1 : 0;
        } else if (KubernetesKey.hasTwoSegments(text.substring(start))) {
            int group = text.indexOf('/', start);
            start = group < 0 ? text.length() : group + 1;
        }
        int slash = text.indexOf('/', start);
        return slash >= 0 ? key.substring(0, slash + 1) : start > 0 ? key : key.substring(0, Math.min(1, key.size()));
    }

    @Override
    public String toString() {
        return prefixes.toString();
    }
}

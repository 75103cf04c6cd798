package io.garboard.undelete.names;

import com.google.protobuf.ByteString;
import io.garboard.core.service.KubernetesKey;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.cluster.KeyRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Builds and parses the keys that one kube-apiserver stores under its {@code --etcd-prefix}. */
public final class Registry {
    private static final ByteString SLASH = ByteString.copyFromUtf8("/");
    private static final KubernetesKey OUTSIDE = new KubernetesKey("", "", "", "");

    private final KubernetesPrefixes kubernetes;
    private final ByteString root;

    /** @param etcdPrefix kube-apiserver's {@code --etcd-prefix}, with or without slashes around it */
    public Registry(String etcdPrefix) {
        kubernetes = KubernetesPrefixes.of(List.of(etcdPrefix));
        root = ByteString.copyFromUtf8(kubernetes.prefixes().get(0));
    }

    /** Returns the prefix without a slash at its end. */
    public String etcdPrefix() {
        return root.substring(0, Math.max(1, root.size() - 1)).toStringUtf8();
    }

    public ByteString key(String... segments) {
        return root.concat(ByteString.copyFromUtf8(String.join("/", segments)));
    }

    /** Returns the range of all keys below a path. Without segments, that is the API server's whole prefix. */
    public KeyRange directory(String... segments) {
        return KeyRange.prefix(segments.length == 0 ? root : key(String.join("/", segments) + "/"));
    }

    public ByteString definitionKey(String resource) {
        return key("apiextensions.k8s.io/customresourcedefinitions", resource);
    }

    /** Parses a key. All components of the result are empty if the key is outside the API server's prefix. */
    public KubernetesKey parse(ByteString key) {
        return key.startsWith(root) ? kubernetes.parse(key) : OUTSIDE;
    }

    /** Returns the path of the key's resource below the prefix, such as {@code services/specs}, or null. */
    public @Nullable String directoryOf(ByteString key) {
        if (!key.startsWith(root) || !key.isValidUtf8()) {
            return null;
        }
        ByteString directory = kubernetes.resourcePrefix(key);
        return directory.endsWith(SLASH) && directory.size() > root.size()
                ? directory.substring(root.size(), directory.size() - 1).toStringUtf8()
                : null;
    }

    /** Whether the value hides an object: kube-apiserver has encrypted it, or stores it in an unknown format. */
    public boolean isOpaque(ByteString key, ByteString value) {
        return isOpaque(key, value, KubernetesObject.headOf(value));
    }

    /** Like {@link #isOpaque(ByteString, ByteString)}, for a caller that has decoded the value. */
    public boolean isOpaque(ByteString key, ByteString value, KubernetesObject decoded) {
        return KubernetesObject.isEncrypted(value)
                || (!value.isEmpty() && !decoded.isObject() && directoryOf(key) != null);
    }

    /** Returns the object's name for the command line, such as {@code deployments/shop/web}, or else the key. */
    public String name(ByteString key) {
        KubernetesKey known = parse(key);
        if (directoryOf(key) == null) {
            return KeyText.of(key);
        }
        return known.resource() + "/" + (known.namespace().isEmpty() ? "" : known.namespace() + "/") + known.name();
    }
}

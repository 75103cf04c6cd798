package io.garboard.undelete.names;

import com.google.common.base.Splitter;
import com.google.protobuf.ByteString;
import io.garboard.core.service.KubernetesKey;
import io.garboard.undelete.cluster.KeyRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The keys of one API server. */
public final class Registry {
    private static final KubernetesKey OUTSIDE = new KubernetesKey("", "", "");

    private final ByteString root;

    /** @param etcdPrefix kube-apiserver's flag, with or without slashes around it */
    public Registry(String etcdPrefix) {
        root = ByteString.copyFromUtf8(("/" + etcdPrefix + "/").replaceAll("/+", "/"));
    }

    public ByteString key(String... segments) {
        return root.concat(ByteString.copyFromUtf8(String.join("/", segments)));
    }

    /** All keys below a path; without segments, all of this API server. */
    public KeyRange directory(String... segments) {
        return KeyRange.prefix(segments.length == 0 ? root : key(String.join("/", segments) + "/"));
    }

    public ByteString definitionKey(String resource) {
        return key("apiextensions.k8s.io/customresourcedefinitions", resource);
    }

    /** Has empty components if the key is not below the prefix. */
    public KubernetesKey parse(ByteString key) {
        return key.startsWith(root)
                ? KubernetesKey.ofPath(key.substring(root.size()).toStringUtf8())
                : OUTSIDE;
    }

    /** The directory of a key's resource; null if the key is in none. */
    public @Nullable String directoryOf(ByteString key) {
        if (!key.startsWith(root) || !key.isValidUtf8()) {
            return null;
        }
        List<String> path =
                Splitter.on('/').splitToList(key.substring(root.size()).toStringUtf8());
        int depth = path.get(0).contains(".") || path.get(0).equals("services") ? 2 : 1;
        return path.size() > depth ? String.join("/", path.subList(0, depth)) : null;
    }

    /** The name that the commands take: {@code deployments/shop/web}, or else the key. */
    public String name(ByteString key) {
        KubernetesKey known = parse(key);
        if (directoryOf(key) == null) {
            return KeyText.of(key);
        }
        return known.resource() + "/" + (known.namespace().isEmpty() ? "" : known.namespace() + "/") + known.name();
    }
}

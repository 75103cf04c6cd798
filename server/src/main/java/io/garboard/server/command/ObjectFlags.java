package io.garboard.server.command;

import com.google.protobuf.ByteString;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.undelete.cluster.KeyRange;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.names.KeyText;
import io.garboard.undelete.names.PrefixChoice;
import io.garboard.undelete.names.Registry;
import io.garboard.undelete.names.Resources;
import io.garboard.undelete.names.Selection;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

final class ObjectFlags {
    static final String KEY_HELP =
            "%n--key KEY selects one key, with \\xNN for any byte. If a client certificate is used, the first --key that names"
                    + " a file is its private key.";

    private static final Pattern NAMESPACE = Pattern.compile("[a-z0-9]([-a-z0-9]*[a-z0-9])?");

    @Parameters(
            arity = "0..1",
            paramLabel = "OBJECT",
            description = "RESOURCE/NAMESPACE/NAME, RESOURCE/NAME or RESOURCE, with kubectl's resource names.")
    private @Nullable String object;

    @Option(
            names = {"-n", "--namespace"},
            paramLabel = "NAME",
            description = "The object's namespace. Alone: the namespace and everything in it.")
    private @Nullable String namespace;

    @Option(names = "--prefix", paramLabel = "PREFIX", description = "All keys with this prefix.")
    private @Nullable String prefix;

    @Option(
            names = "--etcd-prefix",
            paramLabel = "PREFIX",
            description =
                    "kube-apiserver's --etcd-prefix. Default: that of the store's only control plane, or /registry.")
    private @Nullable String etcdPrefix;

    /** Resolves the flags to a {@link Selection}. The cluster is needed only for resources that are not built in. */
    interface Selector {
        /** Returns the selection. With {@code withContents}, a named namespace or CRD includes its objects. */
        Selection select(LiveCluster cluster, boolean withContents) throws IOException;
    }

    /** Whether the flags select Kubernetes objects rather than raw keys. */
    boolean byName() {
        return object != null || namespace != null;
    }

    /** Validates the flags and returns their selector, without connecting to the cluster. */
    Selector selector(List<String> keys, SourceFlags sources, Output output) {
        int given = keys.size() + (prefix == null ? 0 : 1) + (object == null && namespace == null ? 0 : 1);
        if (given != 1 || keys.contains("")) {
            throw output.misuse("give one of: an object, --namespace, --key or --prefix"
                    + (keys.isEmpty() ? "" : ". A --key that is not a file does not count as the certificate's key"));
        }
        if (namespace != null && !NAMESPACE.matcher(namespace).matches()) {
            throw output.misuse("--namespace: '" + namespace + "' (expected: lower-case letters, digits and '-')");
        }
        String within = Objects.requireNonNullElse(namespace, "");
        ByteString raw = KeyText.parse(prefix != null ? prefix : keys.isEmpty() ? "" : keys.get(0));
        return (cluster, withContents) -> {
            Registry registry =
                    new Registry(etcdPrefix != null ? etcdPrefix : found(raw, sources.prefixes(cluster), output));
            if (object != null) {
                Selection named = new Resources(registry, cluster).select(object, within);
                return withContents ? named.includingContents() : named;
            } else if (prefix != null) {
                return Selection.ofRange(registry, KeyRange.prefix(raw));
            }
            return keys.isEmpty() ? Selection.ofNamespace(registry, within) : Selection.ofKey(registry, raw);
        };
    }

    /** Whether names were resolved under a prefix that is neither given nor the default. */
    boolean isGuess(Registry registry) {
        return etcdPrefix == null && byName() && !registry.etcdPrefix().equals(KubernetesPrefixes.REGISTRY);
    }

    private String found(ByteString raw, PrefixChoice choice, Output output) throws IOException {
        return byName() ? choice.only(output::note) : choice.of(raw);
    }
}

package io.garboard.undelete.names;

import com.google.protobuf.ByteString;
import io.garboard.core.service.KubernetesKey;
import io.garboard.undelete.cluster.KeyRange;
import io.garboard.undelete.cluster.LiveCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a command works on.
 *
 * @param range a range that contains all selected keys
 * @param anchor the key whose deletion is undone; null if the deletion of any selected key counts
 * @param withContents whether the anchor is a namespace or CRD whose objects are selected too. Without an anchor, true
 *     selects the whole range except the {@link #BULK} resources
 */
public record Selection(
        Registry registry, KeyRange range, @Nullable ByteString anchor, boolean withContents) {

    /** Resources skipped in a cluster-wide search for dependents: they are numerous, and get recreated anyway. */
    private static final Set<String> BULK = Set.of("events", "pods", "endpointslices", "leases", "nodes");

    public static Selection ofRange(Registry registry, KeyRange range) {
        return new Selection(registry, range, null, false);
    }

    public static Selection ofKey(Registry registry, ByteString key) {
        return new Selection(registry, KeyRange.single(key), key, false);
    }

    public static Selection ofCluster(Registry registry) {
        return new Selection(registry, registry.directory(), null, true);
    }

    public static Selection ofNamespace(Registry registry, String name) {
        return ofKey(registry, registry.key("namespaces", name)).includingContents();
    }

    /** Extends the selection of a namespace or CRD to its objects. Returns any other selection unchanged. */
    public Selection includingContents() {
        String resource = anchor == null ? "" : registry.parse(anchor).resource();
        return resource.equals("namespaces") || resource.equals(Resource.DEFINITIONS)
                ? new Selection(registry, registry.directory(), anchor, true)
                : this;
    }

    /** Where the selected objects' dependents can be: their namespace, or else the whole cluster. */
    public Selection surroundings() {
        KubernetesKey first =
                registry.parse(anchor == null ? range.start().concat(ByteString.copyFromUtf8("any")) : anchor);
        String namespace = anchor != null && first.resource().equals("namespaces") ? first.name() : first.namespace();
        return namespace.isEmpty() ? ofCluster(registry) : ofNamespace(registry, namespace);
    }

    /** Whether this is a namespace with its objects. It is cluster-scoped, so it can own objects anywhere. */
    public boolean isNamespace() {
        return anchor != null && surroundings().equals(this);
    }

    public String name() {
        return registry.name(anchor == null ? range.start() : anchor);
    }

    /** Returns a key within the selection, for requests that need any key that the user is permitted to read. */
    public ByteString someKey() {
        return anchor == null ? range.start() : anchor;
    }

    public boolean isAnchor(ByteString key) {
        return anchor == null || anchor.equals(key);
    }

    public Predicate<ByteString> matcher() {
        if (!withContents) {
            return range::contains;
        } else if (anchor == null) {
            return key ->
                    range.contains(key) && !BULK.contains(registry.parse(key).resource());
        }
        KubernetesKey container = registry.parse(anchor);
        Function<KubernetesKey, String> part =
                container.resource().equals("namespaces") ? KubernetesKey::namespace : KubernetesKey::resource;
        return key -> key.equals(anchor) || part.apply(registry.parse(key)).equals(container.name());
    }

    /** Returns ranges that cover the selected keys at a revision. May cost one request per resource type. */
    public List<KeyRange> rangesAt(LiveCluster cluster, long revision) throws IOException {
        if (!withContents) {
            return List.of(range);
        }
        KubernetesKey container = registry.parse(someKey());
        List<KeyRange> ranges = new ArrayList<>(anchor == null ? List.of() : List.of(KeyRange.single(anchor)));
        for (ByteString key = cluster.firstKey(range, revision); key != null; ) {
            String directory = registry.directoryOf(key);
            KeyRange seen = directory == null ? KeyRange.single(key) : registry.directory(directory);
            if (directory != null && container.resource().equals("namespaces")) {
                ranges.add(registry.directory(directory, container.name()));
            } else if (anchor == null
                    ? matcher().test(key)
                    : registry.parse(key).resource().equals(container.name())) {
                ranges.add(seen);
            }
            key = cluster.firstKey(range.after(seen), revision);
        }
        return List.copyOf(ranges);
    }
}

package io.garboard.server.command;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.ControlPlanes;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.undelete.cluster.KeyRange;
import io.garboard.undelete.cluster.LiveCluster;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Chooses the control plane of {@code history} and {@code undelete} when {@code --etcd-prefix} is not given. */
record PrefixChoice(ControlPlanes.Keys<RuntimeException> keys, Consumer<String> notes) {

    private static final String DEFAULT = KubernetesPrefixes.REGISTRY;
    private static final int LISTED_MAX = 10;

    /** Returns the control plane that has the key, or the default if the key is not Kubernetes'. */
    String of(ByteString key) throws IOException {
        return ControlPlanes.containing(this::readable, key).orElse(DEFAULT);
    }

    /** Returns the store's only control plane. Of several it takes only the default, and says that it has done so. */
    String only() throws IOException {
        List<String> others = ControlPlanes.find(this::readable, LISTED_MAX).stream()
                .filter(prefix -> !prefix.equals(DEFAULT))
                .toList();
        if (hasDefault(others)) {
            if (!others.isEmpty()) {
                notes.accept("looking under " + DEFAULT + ". The store also has " + list(others)
                        + ": choose one with --etcd-prefix");
            }
            return DEFAULT;
        } else if (others.size() > 1) {
            throw new IOException(
                    "the store has several control planes, " + list(others) + ": choose one with --etcd-prefix");
        }
        notes.accept(
                others.isEmpty()
                        ? "looking under " + DEFAULT + ". If the API server has another --etcd-prefix, give that"
                        : "looking under " + others.get(0) + ", the store's only control plane");
        return others.isEmpty() ? DEFAULT : others.get(0);
    }

    /** Any key of its own counts, since a printed command without {@code --etcd-prefix} means the default. */
    private boolean hasDefault(List<String> others) throws IOException {
        KeyRange all = KeyRange.prefix(ByteString.copyFromUtf8(DEFAULT + "/"));
        return others.stream().anyMatch(prefix -> prefix.startsWith(DEFAULT + "/"))
                ? ControlPlanes.exists(this::readable, DEFAULT)
                : readable(all.start(), all.end()) != null;
    }

    private static String list(List<String> prefixes) {
        return String.join(", ", prefixes) + (prefixes.size() < LISTED_MAX - 1 ? "" : ", …");
    }

    /** A tenant's user may read only its own keys. */
    private @Nullable ByteString readable(ByteString start, ByteString end) throws IOException {
        try {
            return keys.first(start, end);
        } catch (IOException e) {
            if (LiveCluster.is(EtcdError.PERMISSION_DENIED, e)) {
                return null;
            }
            throw e;
        }
    }
}

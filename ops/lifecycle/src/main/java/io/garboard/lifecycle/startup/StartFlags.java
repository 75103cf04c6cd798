package io.garboard.lifecycle.startup;

import io.garboard.lifecycle.selfmanaged.ClusterGoal;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The settings that decide a start.
 *
 * @param backend {@code --backend}, or its default
 * @param backendNamed whether the flag is given, so that data of another backend is converted
 * @param installed the names of all backends
 * @param joinsExisting {@code --initial-cluster-state=existing}
 * @param goal null unless the member is self-managed
 */
public record StartFlags(
        String name,
        String backend,
        boolean backendNamed,
        Set<String> installed,
        boolean joinsExisting,
        boolean forceNewCluster,
        boolean dropDamagedRows,
        @Nullable ClusterGoal goal) {

    /** For a member with no special flag. */
    public static StartFlags plain(String backend, Set<String> installed) {
        return new StartFlags("", backend, false, installed, false, false, false, null);
    }

    StartFlags with(ClusterGoal current) {
        return new StartFlags(
                name, backend, backendNamed, installed, joinsExisting, forceNewCluster, dropDamagedRows, current);
    }
}

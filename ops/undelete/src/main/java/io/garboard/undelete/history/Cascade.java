package io.garboard.undelete.history;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.protobuf.ByteString;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.kubernetes.KubernetesObject;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.names.Selection;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Queue;
import java.util.TreeMap;

/** Adds the selected objects' direct and indirect dependents, which Kubernetes' garbage collector has deleted. */
public final class Cascade {

    private Cascade() {}

    /** Adds the dependents by scanning the history again. A selected namespace already includes its dependents. */
    public static PastState add(LiveCluster cluster, Selection selection, PastState past, Spool spool)
            throws IOException {
        if (selection.surroundings().equals(selection)) {
            return past;
        }
        Queue<String> owners = new ArrayDeque<>();
        for (Map.Entry<ByteString, PastState.Key> each : past.keys().entrySet()) {
            Spool.Stored version = each.getValue().version();
            if (version != null && wasDeleted(cluster, each.getKey(), version)) {
                owners.add(KubernetesObject.headOf(spool.value(version)).uid());
            }
        }
        if (owners.isEmpty()) {
            return past;
        }
        Surroundings around = new Surroundings(selection, past, spool);
        past.segment().scan(selection.surroundings(), around);
        ListMultimap<String, Surroundings.Owned> byOwner = ArrayListMultimap.create();
        around.owned().forEach(each -> each.owners().forEach(owner -> byOwner.put(owner, each)));
        NavigableMap<ByteString, PastState.Key> keys = new TreeMap<>(past.keys());
        while (!owners.isEmpty()) {
            for (Surroundings.Owned each : byOwner.removeAll(owners.remove())) {
                if (!keys.containsKey(each.key()) && wasDeleted(cluster, each.key(), each.version())) {
                    keys.put(each.key(), new PastState.Key(each.version(), false, true));
                    owners.add(each.uid());
                    addContents(
                            Selection.ofKey(selection.registry(), each.key()).includingContents(), past, spool, keys);
                }
            }
        }
        // Also adds deleted objects that cannot be decrypted, as they may be dependents. The plan blocks them.
        for (Surroundings.Owned each : around.owned()) {
            if (!each.version().unreadable().isEmpty() && cluster.get(each.key()) == null) {
                keys.putIfAbsent(each.key(), new PastState.Key(each.version(), false, false));
            }
        }
        return past.with(keys, around.deletions());
    }

    /** If a dependent is a namespace or a CRD, adds the objects that it had at the past revision. */
    private static void addContents(
            Selection container, PastState past, Spool spool, Map<ByteString, PastState.Key> keys) throws IOException {
        if (container.withContents()) {
            Rewind rewind = new Rewind(container, new Point.AtRevision(past.revision()), past.revision(), spool);
            past.segment().scan(container, rewind);
            PastState contents = rewind.stateAtPoint(past.segment());
            if (contents == null) {
                throw new IOException("revision " + past.revision() + " is compacted");
            }
            keys.putAll(contents.keys());
            spool.checkRoomFor(keys.size());
        }
    }

    /** Whether the object is deleted or terminating. Stays true after a restore, so a rerun finds its dependents. */
    private static boolean wasDeleted(LiveCluster cluster, ByteString key, Spool.Stored version) throws IOException {
        KeyValue live = cluster.get(key);
        return live == null
                || live.getCreateRevision() != version.createRevision()
                || KubernetesObject.headOf(live.getValue()).isTerminating();
    }
}

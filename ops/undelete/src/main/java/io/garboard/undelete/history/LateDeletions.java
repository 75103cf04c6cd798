package io.garboard.undelete.history;

import com.google.protobuf.ByteString;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.names.Selection;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Notices the objects that kube-apiserver encrypted, and that are deleted while the command runs. Their owners cannot
 * be read, so any of them may be a dependent that the garbage collector has only now reached.
 */
public final class LateDeletions {

    private final LiveCluster cluster;
    private final Selection scope;
    private final PastState past;
    private final Deletions found;
    private final Set<ByteString> known = new HashSet<>();
    private long reached;

    /** @param since a revision of the live cluster from before the search for dependents */
    public LateDeletions(LiveCluster cluster, Selection selection, PastState past, long since) {
        this.cluster = cluster;
        this.scope = selection.isNamespace() ? Selection.ofCluster(selection.registry()) : selection.surroundings();
        this.past = past;
        this.found = new Deletions(selection);
        this.reached = since;
        past.deletions().stream()
                .filter(deletion -> deletion.intactAt() >= since)
                .forEach(deletion -> known.add(deletion.key()));
    }

    /** Reads the history since the last call. After a failure, as by a compaction, that part is left out. */
    public void poll() throws IOException {
        if (past.encrypted().isEmpty()) {
            return;
        }
        long after = reached;
        reached = cluster.header(scope.someKey()).getRevision();
        Predicate<ByteString> inScope = scope.matcher();
        cluster.replay(scope.range(), after, reached, row -> {
            ByteString key = ByteString.copyFrom(row.getKey().asReadOnlyByteBuffer());
            if (Row.of(row).isDeletion()
                    && inScope.test(key)
                    && past.encrypted().contains(scope.registry().parse(key).resource())
                    && !past.keys().containsKey(key)
                    && !found.isFull()
                    && known.add(key)) {
                found.addEncrypted(new Deletion(key, row.getModRevision() - 1, null));
            }
            return true;
        });
    }

    /** Returns the past state, with these deletions among its own. */
    public PastState addedToPast() {
        List<Deletion> all = new ArrayList<>(past.deletions());
        all.addAll(found.near(null));
        return past.with(past.keys(), all, past.encrypted());
    }
}

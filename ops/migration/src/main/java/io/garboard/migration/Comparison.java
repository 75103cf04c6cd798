package io.garboard.migration;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.garboard.etcd.rpc.HashKVResponse;
import io.garboard.migration.RevisionStream.Change;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that two clusters have the same data. Hashing everything is slow, and etcd blocks writes meanwhile. So
 * HashKV is compared once, before the source is made to reject writes, and each later revision is compared by its
 * events. Confined to one thread.
 */
final class Comparison implements AutoCloseable {

    private static final long TIMEOUT_MILLIS = 30_000;

    private final Cluster source;
    private final Cluster target;
    private final long revision;

    /** The digests of the source's revisions that have not been compared with the target's yet. */
    private final Queue<HashCode> changes = new ArrayDeque<>();

    private final RevisionStream targetChanges;

    private Comparison(Cluster source, Cluster target, long revision) {
        this.source = source;
        this.target = target;
        this.revision = revision;
        this.targetChanges = new RevisionStream(target, revision + 1);
    }

    /**
     * Compares the clusters' HashKV at a revision. The hash covers the history since the last compaction.
     *
     * @return null if the clusters' compaction revisions differ, or the revision is compacted
     * @throws IOException if the hashes differ
     */
    static @Nullable Comparison at(long revision, Cluster source, Cluster target) throws IOException {
        HashKVResponse expected = source.hash(revision);
        HashKVResponse found = target.hash(revision);
        if (expected != null
                && found != null
                && expected.getCompactRevision() != found.getCompactRevision()
                && Math.max(expected.getCompactRevision(), found.getCompactRevision()) == revision) {
            // Hashes again: perhaps only one side cached a hash when it compacted. Garboard may not for large data.
            expected = currentHash(source, revision);
            found = currentHash(target, revision);
        }
        if (expected == null || found == null || expected.getCompactRevision() != found.getCompactRevision()) {
            return null;
        }
        if (expected.getHash() != found.getHash()) {
            throw new IOException("source and target differ at revision " + revision + ": HashKV is "
                    + Integer.toUnsignedString(expected.getHash()) + " at " + source.name() + " and "
                    + Integer.toUnsignedString(found.getHash()) + " at " + target.name()
                    + ". Restart the migration from a new snapshot");
        }
        return new Comparison(source, target, revision);
    }

    private static @Nullable HashKVResponse currentHash(Cluster cluster, long revision) throws IOException {
        HashKVResponse hash = cluster.hash(0);
        return hash != null && hash.getHeader().getRevision() == revision ? hash : null;
    }

    void add(Change change) {
        if (change.revision() > revision) {
            changes.add(digest(change));
        }
    }

    private static HashCode digest(Change change) {
        Hasher digest = Hashing.sha256().newHasher();
        change.events().forEach(event -> digest.putBytes(event.toByteArray()));
        return digest.hash();
    }

    /** Compares the queued source revisions with the target's events. The target must already have them all. */
    void requireSameChanges() throws IOException, InterruptedException {
        for (HashCode expected = changes.poll(); expected != null; expected = changes.poll()) {
            Change found = targetChanges.next(TIMEOUT_MILLIS);
            if (found == null) {
                throw new IOException(target.name() + " did not report its last write before the timeout");
            }
            if (!expected.equals(digest(found))) {
                throw new IOException(source.name() + " and " + target.name() + " differ at revision "
                        + found.revision() + ". Restart the migration from a new snapshot");
            }
        }
    }

    @Override
    public void close() {
        targetChanges.close();
    }
}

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
 * Shows that two clusters have the same data. To read all of it takes long, and an etcd lets no write through meanwhile. So
 * HashKV is compared at one revision while clients are served, and each change since then: the last ones when they wait.
 * Confined to one thread.
 */
final class Comparison implements AutoCloseable {

    private static final long ANSWER_MILLIS = 30_000;

    private final Cluster source;
    private final Cluster target;
    private final long revision;

    /** What the source has made since, and was not compared yet. */
    private final Queue<HashCode> changes = new ArrayDeque<>();

    private final RevisionStream made;

    private Comparison(Cluster source, Cluster target, long revision) {
        this.source = source;
        this.target = target;
        this.revision = revision;
        this.made = new RevisionStream(target, revision + 1);
    }

    /**
     * Compares all that can be read at a revision, with its history, which is much or little by where they were compacted.
     *
     * @return null if they were not compacted at the same revision, or after this one
     * @throws IOException if anything differs
     */
    static @Nullable Comparison at(long revision, Cluster source, Cluster target) throws IOException {
        HashKVResponse expected = source.hash(revision);
        HashKVResponse found = target.hash(revision);
        if (expected != null
                && found != null
                && expected.getCompactRevision() != found.getCompactRevision()
                && Math.max(expected.getCompactRevision(), found.getCompactRevision()) == revision) {
            // One side may have answered with the hash that its compaction took, which a large Garboard does not keep.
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

    /** Takes the next change of the source. */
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

    /** Reads in the target what was added since the last time, all of which is made there, and compares it. */
    void requireSameChanges() throws IOException, InterruptedException {
        for (HashCode expected = changes.poll(); expected != null; expected = changes.poll()) {
            Change found = made.next(ANSWER_MILLIS);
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
        made.close();
    }
}

package io.garboard.migration;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Answers.RefusedException;
import io.garboard.migration.RevisionStream.Change;
import java.io.IOException;

/**
 * Detects revisions that the target made by itself, as an etcd does when a lease expires. They take the numbers of the source's
 * revisions, so the target would look up to date. Unlike {@link Comparison}, this reads little and blocks no writes. Confined to
 * one thread.
 */
final class DivergenceCheck {

    /** Replication stops at a foreign revision, so at most the writes then in flight come after one. */
    private static final long REVISIONS_MAX = 1_000;

    private static final long TIMEOUT_MILLIS = 30_000;

    private final Cluster source;
    private final Cluster target;
    private long checkedRevision;

    /** @param commonRevision a revision that the snapshot already had */
    DivergenceCheck(Cluster source, Cluster target, long commonRevision) {
        this.source = source;
        this.target = target;
        this.checkedRevision = commonRevision;
    }

    /** Fails unless the target's latest revisions are the source's. */
    void run() throws IOException, InterruptedException {
        long last = target.revision();
        if (last <= checkedRevision) {
            return;
        }
        if (last > source.revision()) {
            throw diverged(last);
        }
        long after = Math.max(checkedRevision, last - REVISIONS_MAX);
        long readable = Math.max(source.firstReadable(after), target.firstReadable(after));
        try {
            compareEvents(readable + 1, last);
            // Compaction may have hidden the expiry, but its keys are still missing.
            if (readable > after && source.count(last) != target.count(last)) {
                throw diverged(last);
            }
            checkedRevision = last;
        } catch (RevisionStream.CompactedException e) {
            // Compacted meanwhile: the next run compares what is left.
        } catch (RefusedException e) {
            if (e.error() != EtcdError.COMPACTED) {
                throw e;
            }
        }
    }

    private void compareEvents(long first, long last) throws IOException, InterruptedException {
        try (RevisionStream expected = new RevisionStream(source, first);
                RevisionStream found = new RevisionStream(target, first)) {
            for (long revision = first; revision <= last; revision++) {
                if (!next(expected, source).equals(next(found, target))) {
                    throw diverged(revision);
                }
            }
        }
    }

    private static Change next(RevisionStream changes, Cluster cluster) throws IOException, InterruptedException {
        Change change = changes.next(TIMEOUT_MILLIS);
        if (change == null) {
            throw new IOException(
                    "a watch on " + cluster.name() + " timed out: check its health and run the command again");
        }
        return change;
    }

    private IOException diverged(long revision) {
        return new IOException(target.name() + " differs from " + source.name() + " at revision " + revision
                + ": a lease expired there, or a client wrote to it. Restart the migration from a new"
                + " snapshot; if the target is an etcd, run this command with --wait before starting it");
    }
}

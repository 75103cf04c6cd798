package io.garboard.undelete.history;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.undelete.cluster.LiveCluster;
import io.garboard.undelete.names.Selection;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Goes back through the segments, from the member's own history on, until one has the wanted state. */
public final class Search {
    private static final int ATTEMPTS = 3;

    private final Sources sources;
    private final Selection selection;
    private final Point point;
    private final Spool spool;

    /** The oldest revision that has been searched, and the intact anchors at that revision. */
    private long reached = Long.MAX_VALUE;

    private Set<ByteString> anchorsReached = Set.of();

    private Search(Sources sources, Selection selection, Point point, Spool spool) {
        this.sources = sources;
        this.selection = selection;
        this.point = point;
        this.spool = spool;
    }

    /** Finds the state, or fails with what to try next. */
    public static PastState run(Sources sources, Selection selection, Point point, Spool spool) throws IOException {
        return new Search(sources, selection, point, spool).run();
    }

    private PastState run() throws IOException {
        PastState state = sources.member() == null ? null : search(sources.member());
        if (state != null) {
            return state;
        }
        for (Segment segment : candidates()) {
            state = search(segment);
            if (state != null) {
                return state;
            }
        }
        throw new IOException(notFound());
    }

    private List<Segment> candidates() throws IOException {
        if (point instanceof Point.BeforeDeletion deletion) {
            return sources.savedSince(deletion.since());
        }
        List<Segment> segments = point instanceof Point.AtTime at
                ? sources.savedSince(at.time())
                : sources.saved().segments().stream()
                        .filter(segment -> segment.bounds().lastRevision() >= ((Point.AtRevision) point).revision())
                        .toList();
        // The oldest is the one that starts before the point.
        return segments.subList(Math.max(0, segments.size() - 1), segments.size());
    }

    private @Nullable PastState search(Segment segment) throws IOException {
        Rewind rewind = scan(segment);
        if (point instanceof Point.BeforeDeletion
                && !segment.equals(sources.member())
                && rewind.lastRevision() < reached
                && !anchorsReached.containsAll(rewind.anchors())) {
            return rewind.last(
                    segment,
                    "the deletion is not in " + segment.name() + ", so changes after revision " + rewind.lastRevision()
                            + " are not restored");
        }
        if (rewind.isCutLate()) {
            throw new IOException(
                    selection.name() + " is encrypted, so the start of its deletion is unknown. Find the first"
                            + " deleted object with garboard history --deleted, and give --to-revision");
        }
        if (rewind.firstRevision() <= reached) {
            reached = rewind.firstRevision();
            anchorsReached = rewind.anchorsAtStart();
        }
        return rewind.found(segment);
    }

    /** The API server compacts every five minutes, which ends a scan of the member's history. */
    private Rewind scan(Segment segment) throws IOException {
        long lastNeeded = point instanceof Point.AtRevision at
                ? at.revision()
                : point instanceof Point.AtTime ? Long.MAX_VALUE : reached;
        for (int attempt = 1; ; attempt++) {
            Rewind rewind = new Rewind(selection, point, lastNeeded, spool);
            try {
                segment.scan(selection, rewind);
                return rewind;
            } catch (IOException e) {
                if (!LiveCluster.is(EtcdError.COMPACTED, e) || attempt == ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private String notFound() throws IOException {
        String older =
                sources.saved().segments().isEmpty() ? " For older history, give --backup-config or --snapshot." : "";
        if (point instanceof Point.AtRevision at) {
            return "no source has revision " + at.revision() + "." + older
                    + " garboard history shows what is available";
        }
        if (point instanceof Point.AtTime at) {
            return "no revision is known to be from " + at.time() + " or earlier." + older
                    + " garboard history shows revisions for --to-revision";
        }
        return "no deletion of " + selection.name() + " began after revision " + reached + "." + older
                + " To go back to another point, give --to or --to-revision; garboard history shows them";
    }
}

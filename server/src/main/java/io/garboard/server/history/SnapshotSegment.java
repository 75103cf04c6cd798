package io.garboard.server.history;

import io.garboard.core.restore.SavedState;
import io.garboard.undelete.history.Segment;
import io.garboard.undelete.names.Selection;
import java.io.IOException;
import java.nio.file.Path;

/** The history in a snapshot of Garboard or etcd, or in a stopped etcd's data directory. */
public record SnapshotSegment(Path path, boolean skipHash, SavedValues values, Path tempDir) implements Segment {

    @Override
    public String name() {
        return "the snapshot " + path;
    }

    @Override
    public void scan(Selection selection, Listener listener) throws IOException {
        try (SavedState snapshot = SavedState.open(path, skipHash, tempDir)) {
            FileScan scan = new FileScan(selection, values, listener);
            scan.read(snapshot, null);
            scan.end();
        }
    }
}

package io.garboard.backup;

import com.google.protobuf.ByteString;
import io.garboard.core.backup.LineageStore;
import io.garboard.core.backup.SavedState;
import io.garboard.core.command.BackupLineage;
import io.garboard.core.command.BackupTimeline;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Checks by content that each file of a chain is what its name says, and descends from the one before. */
final class ChainCheck {
    private @Nullable BackupFile parent;
    private ByteString parentSha256 = ByteString.EMPTY;

    /** Takes the chain's next file. */
    void accept(BackupFile file, SavedState state, ByteString sha256) throws IOException {
        if (!file.isFormat2() && state.appliedIndex() != file.index()) {
            throw new UnreadableBackupException(file, "its content is of log index " + state.appliedIndex());
        }
        if (file.isMarked()) {
            BackupLineage lineage = state.lineage();
            if (!Timeline.latest(lineage).equals(file.timeline())) {
                throw new UnreadableBackupException(file, "its content is of another timeline");
            }
            if (parent != null && !descends(file, lineage, parent)) {
                throw new UnreadableBackupException(file, "its content does not descend from " + parent.name());
            }
        }
        parent = file;
        parentSha256 = sha256;
    }

    private boolean descends(BackupFile file, BackupLineage lineage, BackupFile from) {
        for (BackupTimeline timeline : lineage.getTimelinesList()) {
            if (timeline.getId().equals(from.timeline()) && !timeline.getRestored()) {
                if (!from.isFull() && timeline.getChangeIndex() == from.index()) {
                    return timeline.getChangeSha256().equals(parentSha256);
                }
                // A full backup is captured beside the changes, so its mark may come after their capture.
                return from.index() <= timeline.getIndex()
                        || (from.isFull() && from.timeline().equals(file.timeline()));
            }
        }
        return lineage.getTimelinesCount() >= LineageStore.TIMELINES_MAX;
    }
}

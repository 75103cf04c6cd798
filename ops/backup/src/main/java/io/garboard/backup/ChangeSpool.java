package io.garboard.backup;

import com.google.protobuf.ByteString;
import io.garboard.core.service.SnapshotInfo;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes on their way into the store: files on the member's disk, one after the other without a gap, up to so many
 * bytes. So nothing is missing if the store is away for longer than the member keeps its history. Any thread.
 *
 * <p>It is empty after a start, and has no position until somebody says where the store is. If there is no room any
 * more, or the member's history went faster than it was read, all of it is given up, and the store needs a new full
 * file.
 */
final class ChangeSpool {

    private static final Logger LOG = LoggerFactory.getLogger(ChangeSpool.class);

    static final long NO_POSITION = -1;

    /** The file that the next change file follows. */
    record Position(Timeline timeline, BackupFile file) {}

    /** Changes that wait; {@code asOf}: with them, everything that was there at this time is saved. */
    record Waiting(Path path, BackupFile file, Instant asOf, long sizeBytes) {}

    private final Path directory;
    private final long bytesMax;

    // Guarded by this.
    private final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
    private @Nullable Position position;

    /** Of the unversioned state at the position; empty if the next capture must write a file in any case. */
    private ByteString digest = ByteString.EMPTY;

    private @Nullable SnapshotInfo newestFull;

    // Also read without the lock, which a hung disk can hold.
    private volatile long waitingBytes;
    private volatile long capturedRevision = NO_POSITION;
    private volatile @Nullable Timeline timeline;
    private volatile long gaps;

    /** In an empty directory, which is made if need be. */
    ChangeSpool(Path directory, long bytesMax) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.bytesMax = bytesMax;
    }

    Path directory() {
        return directory;
    }

    /** Null as long as no changes are to be read. */
    synchronized @Nullable Position position() {
        return position;
    }

    /** The position's revision, or {@link #NO_POSITION}. */
    long capturedRevision() {
        return capturedRevision;
    }

    private void moveTo(@Nullable Position next) {
        position = next;
        capturedRevision = next == null ? NO_POSITION : next.file().revision();
    }

    /** Null while this member writes no backups. */
    @Nullable
    Timeline timeline() {
        return timeline;
    }

    /** Starts a timeline; {@code parent} is the stored file that it continues, or null to wait for a full backup. */
    synchronized void begin(Timeline started, @Nullable BackupFile parent) {
        end();
        moveTo(parent == null ? null : new Position(started, parent));
        timeline = started;
    }

    /** Changes are read from here on if none are yet: history may be compacted during the upload. */
    synchronized void fullCaptured(Timeline of, BackupFile full, SnapshotInfo info) {
        newestFull = info;
        of.saved().expect(full);
        if (position == null && of.equals(timeline)) {
            moveTo(new Position(of, full));
            digest = info.digest();
        }
    }

    /** Makes the next capture write a file even if nothing has changed. */
    synchronized void requireFile() {
        digest = ByteString.EMPTY;
    }

    /** Whether a state differs from the position, or from a later full backup that caught a passing change. */
    synchronized boolean isChanged(Position from, long revision, SnapshotInfo info) {
        return info.index() > from.file().index()
                && (revision > from.file().revision()
                        || !info.digest().equals(digest)
                        || (newestFull != null
                                && newestFull.index() > from.file().index()
                                && !newestFull.digest().equals(digest)));
    }

    /** Another member saves, or none does. */
    synchronized void end() {
        drop();
        timeline = null;
    }

    synchronized void countGap() {
        gaps++;
    }

    /** Changes are missing. */
    synchronized void giveUp(String reason) {
        if (position != null) {
            gaps++;
            LOG.error(
                    "backup: changes after revision {} are not in the backups: {}. Taking a new full backup",
                    waiting.isEmpty()
                            ? position.file().revision()
                            : waiting.getFirst().file().after(),
                    reason);
        }
        drop();
    }

    private void drop() {
        moveTo(null);
        digest = ByteString.EMPTY;
        waiting.forEach(file -> delete(file.path()));
        waiting.clear();
        waitingBytes = 0;
    }

    private static void delete(Path file) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn("backup: {} could not be deleted: {}", file, e.toString());
        }
    }

    /** Takes changes that were read from a position, unless that has changed meanwhile. */
    synchronized void add(Position from, Waiting changes, ByteString stateDigest) {
        if (!from.equals(position)) {
            delete(changes.path());
            return;
        }
        waiting.add(changes);
        waitingBytes += changes.sizeBytes();
        moveTo(new Position(from.timeline(), changes.file()));
        digest = stateDigest;
        if (waitingBytes > bytesMax) {
            giveUp("the upload queue for the backup store is full (waitingMiB)");
        }
    }

    /** There was nothing new behind a position. */
    synchronized void unchanged(Position at, Instant now) {
        if (at.equals(position)) {
            at.timeline().saved().confirm(at.file(), now);
        }
    }

    /** What is to be stored next. */
    synchronized @Nullable Waiting first() {
        return waiting.peekFirst();
    }

    /** The store has it. */
    synchronized void stored(Waiting changes) {
        if (waiting.remove(changes)) {
            waitingBytes -= changes.sizeBytes();
            delete(changes.path());
            Objects.requireNonNull(timeline).saved().add(changes.file(), changes.asOf(), changes.sizeBytes());
        }
    }

    /** How often changes went missing. */
    long gaps() {
        return gaps;
    }

    long waitingBytes() {
        return waitingBytes;
    }
}

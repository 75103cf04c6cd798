package io.garboard.core.wal;

import io.garboard.core.metrics.DurationObserver;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The log's segments, oldest first; the last one is written to.
 *
 * <p>Confined to the log's thread. Invariants: a file gets a segment's name only when its header is on disk, so a segment
 * that is seen is a segment; their sequence numbers ascend; only the last one may hold anything that has not been forced.
 * After a method that threw, nothing is known about the disk.
 */
final class SegmentChain implements Closeable {

    private static final Logger LOG = LoggerFactory.getLogger(SegmentChain.class);

    private static final String FORCE_FAILED = WriteAheadLog.FSYNC_FAILED_NAME;

    /** A segment with its header, which has no name yet: a crash leaves nothing of it. */
    record Unpublished(Path temporaryPath, DiskFile file, Segment segment) {}

    private final Disk disk;
    private final Path directory;
    private final WalOptions options;
    private final DurationObserver forceDurations;
    private final SegmentAllocator allocator;
    private final ArrayDeque<Segment> segments = new ArrayDeque<>();

    SegmentChain(WalEnvironment environment, Path directory, WalOptions options) {
        this.disk = environment.disk();
        this.directory = directory;
        this.options = options;
        this.forceDurations = environment.forceDurations();
        this.allocator = new SegmentAllocator(disk, directory, options, environment.background());
    }

    /** Takes over what was found on disk, and deletes what lies before it. */
    void recovered(List<Segment> found) throws IOException {
        segments.addAll(found);
        for (String name : Recovery.segmentNames(disk, directory)) {
            if (Segment.sequenceOf(name) < segments.getFirst().sequence()) {
                allocator.delete(directory.resolve(name));
            }
        }
        makeDurable();
        allocator.prepareNext();
    }

    /** What was read may be in the operating system's memory only, and the last file may have had its name for a moment. */
    private void makeDurable() throws IOException {
        if (!options.force()) {
            return;
        }
        boolean forceFailed = disk.list(directory).contains(FORCE_FAILED);
        if (forceFailed) {
            writeLastAgain();
        }
        force(last());
        disk.forceDirectory(directory);
        if (forceFailed) {
            disk.delete(directory.resolve(FORCE_FAILED));
        }
    }

    /** Into another file: a crash may damage what is being written, and a part of it is durable. */
    private void writeLastAgain() throws IOException {
        Unpublished copy = prepare(last().header());
        copy.segment().copyFrames(last());
        copy.segment().force();
        publish(copy);
        segments.removeLast().close();
        segments.addLast(copy.segment());
    }

    /**
     * After a force that failed, Linux takes for written what the disk never got, for as long as the machine runs. A file
     * that need not live longer tells the next process to write it again.
     */
    private void noteFailedForce() {
        try {
            disk.create(directory.resolve(FORCE_FAILED)).close();
        } catch (IOException e) {
            LOG.warn("failed to record an fsync failure: {}", e.toString());
        }
    }

    boolean isEmpty() {
        return segments.isEmpty();
    }

    Segment first() {
        return segments.getFirst();
    }

    Segment last() {
        return segments.getLast();
    }

    Segment get(long sequence) {
        for (Segment segment : segments) {
            if (segment.sequence() == sequence) {
                return segment;
            }
        }
        throw new UncheckedIOException(new IOException("no segment " + sequence + " in " + directory));
    }

    /** How many bytes they take on disk. */
    long sizeBytes() {
        long size = 0;
        for (Segment segment : segments) {
            size += Math.max(segment.capacity(), segment.end());
        }
        return size;
    }

    /**
     * Whether a frame goes into the last segment. That grows while the next one is being prepared, up to twice a segment's size:
     * a small segment would cost four fsyncs, just when the disk is busy.
     */
    boolean lastTakes(long frameBytes) {
        long grownBytesMax = Math.min(2 * options.segmentBytes(), WalOptions.SEGMENT_BYTES_MAX);
        return last().hasRoomFor(frameBytes) || (last().end() + frameBytes <= grownBytesMax && allocator.isPreparing());
    }

    /** Begins the next segment. What is in those before it has been forced. */
    void add(Segment.Header header) throws IOException {
        Unpublished next = prepare(header);
        if (options.force()) {
            next.file().force();
        }
        publish(next);
        segments.addLast(next.segment());
    }

    /** A segment that is to be the only one, see {@link #replaceAll}; nothing of it is forced yet. */
    Unpublished prepare(Segment.Header header) throws IOException {
        SegmentAllocator.Blank blank = allocator.allocate();
        blank.file().write(header.encode(), 0);
        Segment segment = new Segment(directory.resolve(header.fileName()), blank.file(), header);
        return new Unpublished(blank.path(), blank.file(), segment);
    }

    /** Puts a segment, which has been forced, in the place of all others. */
    void replaceAll(Unpublished next) throws IOException {
        publish(next);
        while (!segments.isEmpty()) {
            removeFirst();
        }
        segments.addLast(next.segment());
    }

    private void publish(Unpublished next) throws IOException {
        disk.rename(next.temporaryPath(), next.segment().path());
        if (options.force()) {
            disk.forceDirectory(directory);
        }
    }

    /** Deletes the segments before the one with this sequence number, as far as a crash cannot need them. */
    void dropBefore(long sequence) throws IOException {
        // Until the last segment has an fsynced frame, only earlier ones hold a durable term and vote.
        if (options.force() && sequence == last().sequence() && last().durable() == Segment.Header.BYTES) {
            return;
        }
        while (segments.getFirst().sequence() < sequence) {
            removeFirst();
        }
    }

    private void removeFirst() throws IOException {
        Segment segment = segments.removeFirst();
        segment.close();
        allocator.delete(segment.path());
    }

    /** Forces what has not been forced of a segment. */
    void force(Segment segment) throws IOException {
        if (options.force() && segment.durable() != segment.end()) {
            sync(segment);
            segment.synced();
        }
    }

    boolean syncs() {
        return options.force();
    }

    /** See {@link Segment#sync}. */
    void sync(Segment segment) throws IOException {
        long begin = System.nanoTime();
        try {
            segment.sync();
        } catch (IOException e) {
            noteFailedForce();
            throw e;
        }
        forceDurations.observeNanos(System.nanoTime() - begin);
    }

    /** No file is prepared or deleted any more when this returns. */
    void stopAllocating() {
        allocator.close();
    }

    /** Closes the files, and forces nothing. */
    @Override
    public void close() throws IOException {
        for (Segment segment : segments) {
            segment.close();
        }
    }
}

package io.garboard.core.wal;

import io.garboard.core.metrics.DurationObserver;
import io.garboard.core.raft.Entry;
import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.HardState;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.raft.LogReader;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The log on disk: segments of zero-filled files, to which each append adds one checksummed frame with one write and, if it
 * must be durable, one force.
 *
 * <p>Confined to one thread after it is opened, except {@link #bytesWritten}. After an append that threw, nothing is known
 * about the disk, so every further one throws too: the member must stop.
 */
public final class WriteAheadLog implements LogReader, Closeable {

    public static final String LOCK_NAME = "wal.lock";
    public static final String FSYNC_FAILED_NAME = "force-failed";

    private static final int STAGING_BYTES = 256 << 10;
    private static final int STAGING_BYTES_KEPT = 4 << 20;

    private final WalIdentity identity;
    private final RandomGenerator random;
    private final Closeable lock;
    private final InMemoryLog image;
    private final DurationObserver writeDurations;
    private final SegmentChain segments;
    /** Where a frame is put together: outside the heap, so that it is copied once. */
    private ByteBuffer staging = ByteBuffer.allocateDirect(STAGING_BYTES);

    private volatile long bytesWritten;
    private boolean failed;

    private WriteAheadLog(WalEnvironment environment, Path directory, WalIdentity identity, WalOptions options)
            throws IOException {
        this.writeDurations = environment.writeDurations();
        Disk disk = environment.disk();
        disk.createDirectories(directory);
        this.identity = identity;
        this.random = environment.random();
        this.image = new InMemoryLog(options.cacheBytes());
        this.segments = new SegmentChain(environment, directory, options);
        this.lock = disk.lock(directory.resolve(LOCK_NAME));
        for (String name : disk.list(directory)) {
            if (name.endsWith(SegmentAllocator.SUFFIX)) {
                disk.delete(directory.resolve(name));
            }
        }
    }

    /** Whether there is a log in this directory. */
    public static boolean exists(Disk disk, Path directory) throws IOException {
        return !Recovery.segmentNames(disk, directory).isEmpty();
    }

    /** Whether a segment file begins at or before this entry, also one that was dropped and is not deleted yet. */
    public static boolean hasSegmentUpTo(Disk disk, Path directory, long index) throws IOException {
        return Recovery.segmentNames(disk, directory).stream().anyMatch(name -> Segment.firstIndexOf(name) <= index);
    }

    /**
     * Whose log there is in this directory, or null if there is none. A member keeps the identity it was born with, even
     * if the addresses that it was computed from have changed.
     *
     * @throws WalCorruptException if no segment begins as it should
     */
    public static @Nullable WalIdentity identity(Disk disk, Path directory) throws IOException {
        WalCorruptException damage = null;
        for (String name : Recovery.segmentNames(disk, directory)) {
            Path path = directory.resolve(name);
            ByteBuffer header = ByteBuffer.allocate(Segment.Header.BYTES);
            try (DiskFile file = disk.openReadOnly(path)) {
                file.read(header, 0);
            }
            try {
                return Segment.Header.decode(path, header.flip()).identity();
            } catch (WalCorruptException e) {
                damage = damage == null ? e : damage;
            }
        }
        if (damage != null) {
            throw damage;
        }
        return null;
    }

    /** Whether the log was created, and a crash came before its first record. */
    public static boolean isBlank(Disk disk, Path directory) throws IOException {
        List<String> names = Recovery.segmentNames(disk, directory);
        if (names.size() != 1 || Segment.sequenceOf(names.get(0)) != 1) {
            return false;
        }
        Path path = directory.resolve(names.get(0));
        try (DiskFile file = disk.open(path)) {
            SegmentReader content = new SegmentReader(file);
            return content.frame(Segment.Header.BYTES, content.header(path).salt()) == null;
        } catch (WalCorruptException e) {
            return false;
        }
    }

    /**
     * Makes a new log that begins after {@code start}.
     *
     * @throws IOException if there is a log already, or someone else holds the directory
     */
    public static WriteAheadLog create(
            WalEnvironment environment, Path directory, WalIdentity identity, LogPosition start, WalOptions options)
            throws IOException {
        WriteAheadLog log = new WriteAheadLog(environment, directory, identity, options);
        try {
            if (exists(environment.disk(), directory)) {
                throw new IOException("a WAL already exists in " + directory);
            }
            log.image.begin(start);
            log.segments.add(log.header(1, start, 0, false));
        } catch (IOException | RuntimeException e) {
            log.close();
            throw e;
        }
        return log;
    }

    /**
     * Reads a log back. An unfinished write at its end is cut off.
     *
     * @throws WalCorruptException if anything else is not as it was written
     * @throws IOException if there is no log, it is another member's, or someone else holds the directory
     */
    public static WriteAheadLog open(
            WalEnvironment environment, Path directory, WalIdentity identity, WalOptions options) throws IOException {
        WriteAheadLog log = new WriteAheadLog(environment, directory, identity, options);
        try {
            log.segments.recovered(Recovery.run(environment.disk(), directory, identity, log.image));
        } catch (IOException | RuntimeException e) {
            log.close();
            throw e;
        }
        return log;
    }

    /**
     * Puts what could be read of a damaged log in its place. A crash leaves the one or the other.
     *
     * @throws IOException if it cannot be written, or someone else holds the directory
     */
    public static void replace(
            WalEnvironment environment, Path directory, WalIdentity identity, WalOptions options, DamagedLog damaged)
            throws IOException {
        replace(environment, directory, identity, options, damaged.start(), damaged.entries(), damaged.state());
    }

    /** The same with any content: these entries after {@code start}, and this hard state. */
    public static void replace(
            WalEnvironment environment,
            Path directory,
            WalIdentity identity,
            WalOptions options,
            LogPosition start,
            List<Entry> entries,
            HardState state)
            throws IOException {
        List<String> names = Recovery.segmentNames(environment.disk(), directory);
        long sequence = Segment.sequenceOf(names.get(names.size() - 1)) + 1;
        try (WriteAheadLog log = new WriteAheadLog(environment, directory, identity, options)) {
            log.replaceAll(log.header(sequence, start, 0, true), entries, state);
        }
    }

    /** Of a new segment. */
    private Segment.Header header(long sequence, LogPosition start, int previousChecksum, boolean beginsAnew) {
        int salt = random.nextInt();
        return new Segment.Header(sequence, identity, start, previousChecksum, beginsAnew, salt == 0 ? 1 : salt);
    }

    // ---- writing ----

    /**
     * Appends entries, which may replace the end of the log, and the new hard state. A crash leaves all of it or nothing,
     * except that the end that is replaced may be gone already.
     *
     * @param force whether it must survive a crash of the machine when this returns
     * @throws IOException nothing may be assumed about what is on disk, so the member must stop
     */
    public void append(List<Entry> entries, @Nullable HardState state, boolean force) throws IOException {
        if (failed) {
            throw new IOException("an earlier WAL write failed");
        }
        failed = true;
        long beginNanos = System.nanoTime();
        write(entries, state);
        writeDurations.observeNanos(System.nanoTime() - beginNanos);
        if (force) {
            segments.force(segments.last());
        }
        failed = false;
    }

    /** An fsync that another thread may run. */
    @FunctionalInterface
    public interface Fsync {
        void run() throws IOException;
    }

    /** False under {@code --unsafe-no-fsync}. */
    public boolean syncs() {
        return segments.syncs();
    }

    /**
     * Hands out the fsync of everything appended so far. The log can be read meanwhile, but counts as failed until that has
     * succeeded and {@link #endFsync} is called.
     */
    public Fsync beginFsync() {
        failed = true;
        Segment segment = segments.last();
        return () -> segments.sync(segment);
    }

    public void endFsync() {
        segments.last().synced();
        failed = false;
    }

    private void write(List<Entry> entries, @Nullable HardState state) throws IOException {
        if (!entries.isEmpty() && !image.canTake(entries.get(0).index())) {
            throw new IllegalArgumentException("entry " + entries.get(0) + " after " + image.end());
        }
        // In each frame, so that what can be read after damage says how things stood.
        HardState written = state == null ? image.state() : state;
        if (mustRoll(entries, Frame.sizeOf(entries, written))) {
            roll(entries);
        }
        Segment segment = segments.last();
        int position = (int) segment.end();
        writeFrame(segment, entries, written, image.end());
        for (Entry entry : entries) {
            image.add(entry, segment.sequence(), position);
        }
        image.setState(written);
    }

    /** Writes one frame, which is not forced. */
    @SuppressWarnings("NonAtomicVolatileUpdate") // one writer
    private void writeFrame(Segment segment, List<Entry> entries, HardState state, LogPosition end) throws IOException {
        long bytes = Frame.sizeOf(entries, state) + Segment.BLOCK_BYTES;
        if (bytes > staging.capacity() || staging.capacity() > STAGING_BYTES_KEPT) {
            int size = Math.toIntExact(Math.max(bytes, STAGING_BYTES));
            staging = ByteBuffer.allocateDirect(Integer.highestOneBit(size - 1) << 1);
        }
        bytesWritten += segment.append(entries, state, end, staging);
    }

    /** Entries that cut back below a segment's start belong into a new one, which then says so in its header. */
    private boolean mustRoll(List<Entry> entries, long frameBytes) {
        Segment segment = segments.last();
        return !segments.lastTakes(frameBytes)
                || (!entries.isEmpty()
                        && entries.get(0).index() <= segment.header().start().index());
    }

    private void roll(List<Entry> entries) throws IOException {
        Segment full = segments.last();
        segments.force(full);
        if (!entries.isEmpty()) {
            image.cutAfter(entries.get(0).index() - 1);
        }
        segments.add(header(full.sequence() + 1, image.end(), full.checksum(), false));
    }

    /**
     * Lets the log begin anew after {@code start}, durably and with this hard state; a crash leaves the log as it was, or
     * this one.
     *
     * @throws IOException nothing may be assumed about what is on disk, so the member must stop
     */
    public void reset(LogPosition start, HardState state) throws IOException {
        if (failed) {
            throw new IOException("an earlier WAL write failed");
        }
        failed = true;
        Segment last = segments.last();
        replaceAll(header(last.sequence() + 1, start, last.checksum(), true), List.of(), state);
        image.begin(start);
        image.setState(state);
        failed = false;
    }

    /** Puts a segment with these entries, durably, in the place of all others. */
    private void replaceAll(Segment.Header header, List<Entry> entries, HardState state) throws IOException {
        SegmentChain.Unpublished fresh = segments.prepare(header);
        int written = 0;
        do {
            int from = written;
            long bytes = 0;
            while (written < entries.size() && bytes < STAGING_BYTES) {
                bytes += entries.get(written++).sizeBytes();
            }
            writeFrame(fresh.segment(), entries.subList(from, written), state, header.start());
        } while (written < entries.size());
        segments.force(fresh.segment());
        segments.replaceAll(fresh);
    }

    /** Drops segments that hold nothing but entries below {@code index}: what is kept begins at or before it. */
    public void dropBelow(long index) throws IOException {
        if (index <= firstIndex() || index > lastIndex()) {
            return;
        }
        segments.dropBefore(image.sequence(index));
        image.dropUpTo(segments.first().header().start().index());
    }

    /** The index of the entry before the segment that is being written. */
    public long lastSegmentStart() {
        return segments.last().header().start().index();
    }

    /**
     * Starts a new segment, so that all entries so far can be dropped.
     *
     * @throws IOException nothing may be assumed about what is on disk, so the member must stop
     */
    public void startSegment() throws IOException {
        if (failed) {
            throw new IOException("an earlier WAL write failed");
        }
        failed = true;
        roll(List.of());
        failed = false;
        // The new segment must hold the term and vote before the old ones go.
        append(List.of(), null, true);
    }

    /** Like {@link #dropBelow} the next index, but that entry need not exist yet. */
    public void dropUpTo(long index) throws IOException {
        if (index != lastIndex()) {
            dropBelow(index + 1);
        } else if (index == lastSegmentStart()) {
            segments.dropBefore(segments.last().sequence());
            image.dropUpTo(segments.first().header().start().index());
        } else {
            dropBelow(index);
        }
    }

    /**
     * Frees the memory of entries up to this one, which nobody is expected to ask for any more; who does, gets them
     * from disk. Without this they are kept until newer ones need the room, long enough to become old objects for the
     * collector.
     */
    public void forget(long index) {
        image.forget(index);
    }

    // ---- reading ----

    /** The hard state that was appended last. */
    public HardState hardState() {
        return image.state();
    }

    @Override
    public long firstIndex() {
        return image.firstIndex();
    }

    @Override
    public long lastIndex() {
        return image.lastIndex();
    }

    @Override
    public long term(long index) {
        return image.term(index);
    }

    @Override
    public EntryType type(long index) {
        return image.type(index);
    }

    @Override
    public List<Entry> entries(long from, long to, long bytesMax) {
        List<Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (long index = from; index <= to; ) {
            Entry cached = image.cached(index);
            List<Entry> found = cached != null ? List.of(cached) : readFrame(index);
            for (Entry entry : found) {
                bytes += entry.sizeBytes();
                if (entry.index() > to || (bytes > bytesMax && !entries.isEmpty())) {
                    return entries;
                }
                entries.add(entry);
                index = entry.index() + 1;
            }
        }
        return entries;
    }

    /** The entries from {@code index} on that lie in its frame and have not been replaced since: the image says which. */
    private List<Entry> readFrame(long index) {
        long sequence = image.sequence(index);
        int position = image.framePosition(index);
        try {
            return segments.get(sequence).read(position).stream()
                    .filter(entry -> entry.index() >= index
                            && entry.index() <= image.lastIndex()
                            && image.sequence(entry.index()) == sequence
                            && image.framePosition(entry.index()) == position)
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** How many bytes of frames have been written since the log was opened. Any thread. */
    public long bytesWritten() {
        return bytesWritten;
    }

    /** How many bytes the segments take on disk. */
    public long sizeBytes() {
        return segments.sizeBytes();
    }

    /** Forces what has not been forced, unless a write failed, and gives up the directory. */
    @Override
    public void close() throws IOException {
        segments.stopAllocating();
        try (lock) {
            if (!segments.isEmpty() && !failed) {
                segments.force(segments.last());
            }
            segments.close();
        }
        failed = true;
    }
}

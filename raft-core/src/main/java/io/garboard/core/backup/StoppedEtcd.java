package io.garboard.core.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import io.garboard.bolt.BoltFile;
import io.garboard.core.wal.WalIdentity;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/**
 * The data directory of an etcd that does not run any more. Its database has what was applied when it was last written;
 * what is behind that is in the log alone, and would be lost. An etcd that is stopped by a signal writes it first.
 *
 * <pre>
 * member/snap/db     the database
 * member/wal/*.wal   the log: records of 8 bytes length (little-endian, the highest byte tells of padding) and a protobuf of
 *                    1 type (1: metadata, 2: entry), 2 checksum, 3 data; metadata: 1 member id, 2 cluster id;
 *                    entry: 1 type, 2 term, 3 index, 4 data
 * </pre>
 *
 * Source: etcd's {@code server/storage/wal} and {@code raftpb}.
 */
public final class StoppedEtcd {
    private static final int METADATA = 1;

    private static final int ENTRY = 2;
    private static final long LENGTH_MASK = (1L << 56) - 1;

    private StoppedEtcd() {}

    /**
     * The database, if it has everything.
     *
     * @throws IOException if it has not, if the etcd runs, or if there is none
     */
    static Path database(Path directory) throws IOException {
        Path database = directory.resolve("member").resolve("snap").resolve("db");
        if (!Files.isRegularFile(database)) {
            throw new IOException(directory + " is neither an etcd data directory nor a snapshot file");
        }
        if (isLocked(database)) {
            throw new IOException("etcd is running in " + directory + ": stop it first, or use snapshot save");
        }
        long applied = applied(database);
        long needed = lastChange(directory.resolve("member").resolve("wal"));
        if (needed > applied) {
            throw new IOException("the database in " + directory + " has entries up to " + applied + " of " + needed
                    + ", because etcd was not shut down cleanly: start it once more, and stop it with SIGTERM");
        }
        return database;
    }

    /**
     * Takes etcd's own lock on its newest WAL segment, which unlike {@link #isLocked} works across containers. Reading the
     * WAL releases it, as with all POSIX locks.
     */
    public static Closeable lock(Path directory) throws IOException {
        FileChannel segment = FileChannel.open(newestSegment(directory), StandardOpenOption.WRITE);
        if (segment.tryLock() == null) {
            segment.close();
            throw new IOException("etcd is running in " + directory + ": stop it first");
        }
        return segment;
    }

    /** The ids that each WAL segment begins with. */
    public static WalIdentity identity(Path directory) throws IOException {
        Path segment = newestSegment(directory);
        for (ByteBuffer record : records(segment)) {
            UnknownFieldSet fields = UnknownFieldSet.parseFrom(ByteString.copyFrom(record));
            if (number(fields, 1) == METADATA) {
                UnknownFieldSet ids = UnknownFieldSet.parseFrom(
                        ByteString.copyFrom(fields.getField(3).getLengthDelimitedList()));
                return new WalIdentity(number(ids, 2), number(ids, 1));
            }
        }
        throw new IOException(segment + " is not an etcd WAL segment");
    }

    private static long number(UnknownFieldSet fields, int field) {
        return fields.getField(field).getVarintList().stream().findFirst().orElse(0L);
    }

    private static Path newestSegment(Path directory) throws IOException {
        Path wal = directory.resolve("member").resolve("wal");
        List<Path> segments = Files.isDirectory(wal) ? segments(wal) : List.of();
        if (segments.isEmpty()) {
            throw new IOException("there is no WAL in " + wal + ": if etcd ran with --wal-dir, move its files here");
        }
        return segments.get(segments.size() - 1);
    }

    /** etcd takes a lock of a kind that Java does not see; the system lists them by device and inode. */
    private static boolean isLocked(Path file) throws IOException {
        Path locks = Path.of("/proc/locks");
        if (!Files.isReadable(locks)) {
            return false;
        }
        String inode = ":" + Files.getAttribute(file, "unix:ino") + " ";
        return Files.readAllLines(locks).stream().anyMatch(line -> line.contains("FLOCK") && line.contains(inode));
    }

    private static long applied(Path database) throws IOException {
        long[] index = new long[1];
        try (BoltFile file = BoltFile.open(database)) {
            file.read("meta", (key, value) -> {
                if (new String(key, US_ASCII).equals("consistent_index") && value.remaining() == Long.BYTES) {
                    index[0] = value.slice().order(ByteOrder.BIG_ENDIAN).getLong();
                }
            });
        }
        return index[0];
    }

    /**
     * The last entry that has something to apply. Whether it was committed is not certain from the log alone: it counts.
     */
    private static long lastChange(Path directory) throws IOException {
        long last = 0;
        for (Path segment : segments(directory)) {
            for (ByteBuffer record : records(segment)) {
                long index = changeIn(record);
                last = index == 0 ? last : index;
            }
        }
        return last;
    }

    private static List<Path> segments(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".wal"))
                    .sorted()
                    .toList();
        }
    }

    /** Mapped and lazy: a segment has 64 MB, which a small container's heap has not. */
    private static Iterable<ByteBuffer> records(Path segment) throws IOException {
        try (FileChannel file = FileChannel.open(segment)) {
            ByteBuffer content = file.map(FileChannel.MapMode.READ_ONLY, 0, file.size());
            return () -> {
                ByteBuffer rest = content.duplicate().order(ByteOrder.LITTLE_ENDIAN);
                return Stream.generate(() -> nextRecord(rest))
                        .takeWhile(ByteBuffer::hasRemaining)
                        .iterator();
            };
        }
    }

    /** Empty at the end. */
    private static ByteBuffer nextRecord(ByteBuffer content) {
        long header = content.remaining() < Long.BYTES ? 0 : content.getLong();
        long length = header & LENGTH_MASK;
        long padding = header < 0 ? header >>> 56 & 7 : 0;
        if (length + padding > content.remaining()) {
            return ByteBuffer.allocate(0);
        }
        ByteBuffer record = content.slice(content.position(), (int) length);
        content.position(content.position() + (int) (length + padding));
        return record;
    }

    /** The index of the entry that a record holds; 0 if it holds none, or one without data. */
    private static long changeIn(ByteBuffer record) throws IOException {
        long type = 0;
        ByteBuffer data = ByteBuffer.allocate(0);
        CodedInputStream in = CodedInputStream.newInstance(record);
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            switch (WireFormat.getTagFieldNumber(tag)) {
                case 1 -> type = in.readInt64();
                case 3 -> data = in.readByteBuffer();
                default -> in.skipField(tag);
            }
        }
        if (type != ENTRY) {
            return 0;
        }
        long index = 0;
        boolean changes = false;
        CodedInputStream entry = CodedInputStream.newInstance(data);
        for (int tag = entry.readTag(); tag != 0; tag = entry.readTag()) {
            switch (WireFormat.getTagFieldNumber(tag)) {
                case 3 -> index = entry.readInt64();
                case 4 -> changes = entry.readByteBuffer().hasRemaining();
                default -> entry.skipField(tag);
            }
        }
        return changes ? index : 0;
    }
}

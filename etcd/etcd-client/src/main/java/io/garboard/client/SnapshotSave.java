package io.garboard.client;

import io.garboard.etcd.rpc.MaintenanceGrpc;
import io.garboard.etcd.rpc.SnapshotResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.function.LongConsumer;

/** Saves a member's snapshot to a file, which gets its final name only once it is complete and fsynced. */
public final class SnapshotSave {

    /** The bytes between fsyncs. A WAL on the same disk would otherwise wait behind gigabytes of writeback. */
    private static final long FSYNC_BYTES = 4 << 20;

    private SnapshotSave() {}

    /**
     * Saves a snapshot. An existing file is replaced only on success.
     *
     * @param leftBytes called after each chunk with the number of bytes remaining
     * @throws IOException if the member refuses, or the file cannot be written
     */
    public static void run(MemberClient member, Path file, LongConsumer leftBytes) throws IOException {
        if (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException(file + " is a directory; give the name of a file");
        }
        Path part = file.resolveSibling(file.getFileName() + ".part");
        Files.deleteIfExists(part);
        Files.createFile(part, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        boolean ownsPart = true;
        try {
            long writtenBytes;
            try (FileChannel channel = FileChannel.open(part, StandardOpenOption.WRITE)) {
                OutputStream out = Channels.newOutputStream(channel);
                long step = fsyncStep(part);
                member.call(MaintenanceGrpc.getSnapshotMethod().getFullMethodName(), encoded -> {
                    SnapshotResponse chunk = SnapshotResponse.parseFrom(encoded);
                    long before = channel.position();
                    chunk.getBlob().writeTo(out);
                    if (channel.position() / step > before / step) {
                        channel.force(false);
                    }
                    leftBytes.accept(chunk.getRemainingBytes());
                });
                channel.force(true);
                writtenBytes = channel.position();
            }
            // A later save to the same name replaces the temporary file with its own, which may be unfinished.
            if (Files.size(part) != writtenBytes) {
                ownsPart = false;
                throw new IOException("another process is saving to " + file + "; wait for it, or choose another name");
            }
            Files.move(part, file, StandardCopyOption.ATOMIC_MOVE);
            ownsPart = false;
            syncDirectoryOf(file);
        } finally {
            if (ownsPart) {
                Files.deleteIfExists(part);
            }
        }
    }

    /** Returns the bytes between fsyncs: unlimited on FUSE, where each fsync may upload the whole file to a bucket. */
    private static long fsyncStep(Path file) {
        try {
            return Files.getFileStore(file).type().startsWith("fuse") ? Long.MAX_VALUE : FSYNC_BYTES;
        } catch (IOException e) {
            // In a chroot the file's mount may not be listed, so assume an ordinary disk.
            return FSYNC_BYTES;
        }
    }

    /** Fsyncs the file's directory, so that a power loss cannot undo the rename. */
    private static void syncDirectoryOf(Path file) {
        try (FileChannel directory = FileChannel.open(file.toAbsolutePath().resolveSibling("."))) {
            directory.force(true);
        } catch (IOException e) {
            // Write-only directories and some network file systems refuse the fsync. The snapshot is still complete.
        }
    }
}

package io.garboard.core.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BulkFileTest {

    private static final Path FILE = Path.of("/disk/snapshot");

    private final FaultDisk disk = new FaultDisk();

    @Test
    void fsyncsOnceForEachStep() throws IOException {
        int piece = BulkFile.FSYNC_BYTES / 4;
        try (DiskFile file = new BulkFile(disk.create(FILE))) {
            for (int pieces = 1; pieces <= 9; pieces++) {
                file.write(ByteBuffer.allocate(piece), file.size());
                assertThat(disk.forces()).isEqualTo(pieces / 4);
            }
        }
    }

    @Test
    void shrinkingLeavesAtMostOneStepForTheDeletion(@TempDir Path directory) throws IOException {
        Path file = Files.write(directory.resolve("scratch"), new byte[2 * BulkFile.SHRINK_BYTES + 7]);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            BulkFile.shrink(channel);
        }
        assertThat(file).hasSize(7);
    }

    @Test
    void aFailedFsyncFailsTheWrite() throws IOException {
        try (OutputStream out = new BulkFile(disk.create(FILE)).asStream()) {
            disk.failForces();
            assertThatIOException().isThrownBy(() -> out.write(new byte[BulkFile.FSYNC_BYTES]));
        }
    }

    @Test
    void aStreamWritesEveryByteInOrder(@TempDir Path directory) throws IOException {
        byte[] content = new byte[BulkFile.FSYNC_BYTES + 1000];
        new SplittableRandom(1).nextBytes(content);
        Path file = Files.createFile(directory.resolve("backup"));
        try (OutputStream out = BulkFile.newOutputStream(file)) {
            out.write(content[0]);
            out.write(content, 1, content.length - 101);
            out.write(content, content.length - 100, 100);
        }
        assertThat(file).hasBinaryContent(content);
    }
}

package io.garboard.core.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.peer.SnapshotHeader;
import io.garboard.core.snapshot.IncomingFiles.IncomingFile;
import io.garboard.core.wal.FaultDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class IncomingFilesTest {

    private static final Path DIRECTORY = Path.of("/disk/snap");

    private static final long CLUSTER_ID = 77;

    private final FaultDisk disk = new FaultDisk();

    private static SnapshotHeader header(long index) {
        return new SnapshotHeader(1, index, 1, -7, 1000);
    }

    /** As a process that starts finds them. */
    private IncomingFiles files() throws IOException {
        return new IncomingFiles(new SnapshotIdentity(CLUSTER_ID, 1), disk, DIRECTORY);
    }

    /** A process begins to take a snapshot of everything up to {@code index}, and dies. */
    private String partOf(long index) throws IOException {
        IncomingFile file = new IncomingFile(disk, DIRECTORY, header(index), CLUSTER_ID);
        assertThat(file.open()).isZero();
        file.write(ByteBuffer.wrap(new byte[] {'G', 'A', 'R', 'B'}));
        disk.killProcess();
        return String.valueOf(file.path().getFileName());
    }

    @Test
    void obsoletePartialSnapshotIsDeletedAtStart() throws IOException {
        partOf(20);
        String ahead = partOf(21);
        IncomingFiles files = files();
        files.deleteLeftOvers(20);
        assertThat(disk.list(DIRECTORY)).containsExactly(ahead);
    }

    @Test
    void newerPartialSnapshotIsDeletedOnceTheStateCatchesUp() throws IOException {
        partOf(21);
        IncomingFiles files = files();
        files.deleteLeftOvers(20);
        files.deleteLeftOvers(25);
        assertThat(disk.list(DIRECTORY)).isEmpty();
    }

    @Test
    void otherFilesAreLeftAlone() throws IOException {
        disk.create(DIRECTORY.resolve("spool-1.snap")).close();
        disk.create(DIRECTORY.resolve("incoming-what.snap")).close();
        files().deleteLeftOvers(Long.MAX_VALUE);
        assertThat(disk.list(DIRECTORY)).containsExactly("spool-1.snap");
    }

    @Test
    void reopenedPartialSnapshotIsNotDeleted() throws IOException {
        String name = partOf(3);
        IncomingFiles files = files();
        assertThat(files.open(files.file(header(3)), 1000)).isZero();
        files.deleteLeftOvers(100);
        assertThat(disk.list(DIRECTORY)).containsExactly(name);
    }
}

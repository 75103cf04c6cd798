package io.garboard.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.backup.BackupStore;
import io.garboard.spi.backup.BackupStore.NewFile;
import io.garboard.tck.backup.BackupStoreTck;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryStoreTest extends BackupStoreTck {

    private final Path directory;
    private final BackupStore store;

    DirectoryStoreTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        this.store = open();
    }

    @Override
    protected BackupStore open() throws IOException {
        return new DirectoryStoreProvider().open(Map.of("path", directory.toString()));
    }

    @Test
    void backupFileIsReadableOnlyByItsOwner() throws IOException {
        try (NewFile file = store.create("a")) {
            file.commit();
        }
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("a"))))
                .isEqualTo("rw-------");
    }

    /** Two members that both take themselves for the leader. */
    @Test
    void filesOfOneNameDoNotMix() throws IOException {
        try (NewFile first = store.create("a");
                NewFile second = store.create("a")) {
            first.write(1);
            second.write(2);
            first.write(1);
            first.commit();
            try (InputStream file = store.open("a")) {
                assertThat(file.readAllBytes()).containsExactly(1, 1);
            }
        }
        assertThat(files()).hasSize(1);
    }

    @Test
    void stalePartialFilesAreDeleted() throws IOException {
        Path left = directory.resolve("a.1.part");
        Files.createFile(left);
        store.create("b").close();
        assertThat(files()).containsExactly(left.toFile());
        assertThat(left.toFile()
                        .setLastModified(
                                Instant.now().minus(Duration.ofHours(2)).toEpochMilli()))
                .isTrue();
        store.create("b").close();
        assertThat(files()).isEmpty();
    }

    @Test
    void aMissingFileDiffersFromAMissingDirectory() throws IOException {
        assertThatThrownBy(() -> store.open("a")).isInstanceOf(NoSuchFileException.class);
        Files.delete(directory);
        assertThatThrownBy(() -> store.open("a"))
                .isExactlyInstanceOf(IOException.class)
                .hasMessageContaining("mount");
    }

    @Test
    void aFileThatCannotBeExaminedFailsTheListing() throws IOException {
        Path loop = Files.createSymbolicLink(directory.resolve("loop"), Path.of("loop"));
        assertThatThrownBy(store::list).isInstanceOf(IOException.class).hasMessageContaining("loop");
        Files.delete(loop);
    }

    @Test
    void aFileThatCannotBeExaminedIsNotReplaced() throws IOException {
        Path loop = Files.createSymbolicLink(directory.resolve("loop"), Path.of("loop"));
        try (NewFile file = store.create("loop")) {
            assertThatThrownBy(file::commit).isInstanceOf(IOException.class).hasMessageContaining("loop");
        }
        assertThat(loop).isSymbolicLink();
        Files.delete(loop);
    }

    private List<File> files() {
        File[] files = directory.toFile().listFiles();
        return files == null ? List.of() : List.of(files);
    }
}

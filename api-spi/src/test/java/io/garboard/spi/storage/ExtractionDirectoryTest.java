package io.garboard.spi.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExtractionDirectoryTest {

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path storage;

    @Test
    void libraryThatDoesNotFitGoesElsewhere(@TempDir Path small) throws Exception {
        try (ExtractionDirectory directory = ExtractionDirectory.create(small, Long.MAX_VALUE)) {
            assertThat(directory.path()).isEmptyDirectory();
            assertThat(small).isEmptyDirectory();
        }
    }

    @Test
    void closeDeletesDirectoryAndExtractedFiles() throws Exception {
        try (ExtractionDirectory directory = ExtractionDirectory.create(storage)) {
            assertThat(directory.path()).hasParent(storage).isEmptyDirectory();
            Files.createFile(directory.path().resolve("library.so"));
        }
        assertThat(storage).isEmptyDirectory();
    }

    @Test
    void leftoversOfKilledProcessAreDeleted() throws Exception {
        Path left = ExtractionDirectory.create(storage).path().resolve("library.so");
        Files.createFile(left);
        try (ExtractionDirectory directory = ExtractionDirectory.create(storage)) {
            assertThat(directory.path()).isEmptyDirectory();
            assertThat(left).doesNotExist();
        }
        assertThat(storage).isEmptyDirectory();
    }
}

package io.garboard.backend.sqlite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DatabaseTest {

    /** A link to itself fails every lookup, as a failing disk would. */
    @Test
    void aDatabaseThatCannotBeLookedUpIsNotReplaced(@TempDir Path directory) throws IOException {
        Path file = directory.resolve(Database.FILE_NAME);
        Files.createSymbolicLink(file, file);

        assertThatThrownBy(() -> Database.in(directory)).isInstanceOf(StorageException.class);
        assertThat(Files.isSymbolicLink(file)).isTrue();
    }
}

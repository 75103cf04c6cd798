package io.garboard.spi.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StorageExceptionTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "Input/output error",
                "No space left on device",
                "Disk quota exceeded",
                "Cannot allocate memory",
                "Permission denied",
                "Map failed"
            })
    void systemErrorIsNotCorruptionWhateverThePluginReports(String text) {
        assertThat(StorageException.damage("cannot read: " + text).isDamage()).isFalse();
        assertThat(StorageException.damage("cannot read", new UncheckedIOException("read", new IOException(text)))
                        .isDamage())
                .isFalse();
    }

    @Test
    void onlyWrongBytesAreDamage() {
        assertThat(StorageException.damage("cut off", new EOFException()).isDamage())
                .isTrue();
        assertThat(StorageException.damage("cannot open", new AccessDeniedException("db"))
                        .isDamage())
                .isFalse();
        assertThat(new StorageException(StorageException.Kind.CORRUPT, "error 5").isDamage())
                .isFalse();
    }
}

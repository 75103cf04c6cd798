package io.garboard.spi.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StorageFilesTest {

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 4096, 1 << 20, (5 << 20) / 2})
    void writeBackLeavesContentUnchanged(int sizeBytes) throws IOException {
        byte[] content = new byte[sizeBytes];
        new SplittableRandom(sizeBytes).nextBytes(content);
        Path file = Files.write(directory.resolve("data"), content);
        StorageFiles.writeBack(file, Long.MAX_VALUE);
        StorageFiles.writeBack(file, 4096);
        assertThat(file).hasBinaryContent(content);
    }

    @Test
    void failedFsyncIsRecordedUntilCleared() throws IOException {
        assertThat(StorageFiles.hasFailedForce(directory)).isFalse();
        StorageFiles.noteFailedForce(directory);
        StorageFiles.noteFailedForce(directory);
        assertThat(StorageFiles.hasFailedForce(directory)).isTrue();
        StorageFiles.forgetFailedForce(directory);
        assertThat(StorageFiles.hasFailedForce(directory)).isFalse();
    }
}

package io.garboard.core.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EtcdWalTest {

    @Test
    void aDirectoryThatCannotBeExaminedIsNotEmpty(@TempDir Path member) throws IOException {
        Path snap = member.resolve("snap");
        assertThat(EtcdWal.files(snap, ".snap.db")).isEmpty();
        Files.createSymbolicLink(snap, snap.getFileName());
        assertThatIOException().isThrownBy(() -> EtcdWal.files(snap, ".snap.db"));
    }
}

package io.garboard.bench.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EncryptionMaterialTest {

    @Test
    void coversThePrefixesOfAllWorkloads(@TempDir Path directory) throws Exception {
        EncryptionMaterial.create(directory, List.of("true", "server"));
        assertThat(directory.resolve("encryption.yaml")).content().contains("'/registry/'", "'/large/'", "'/leases/'");
    }
}

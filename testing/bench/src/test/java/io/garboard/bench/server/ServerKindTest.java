package io.garboard.bench.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerKindTest {

    @Test
    void theLaunchersPathMayContainASpace(@TempDir Path directory) throws Exception {
        Path launcher = Files.createFile(directory.resolve("my garboard"));
        assertThat(launcher.toFile().setExecutable(true)).isTrue();

        assertThat(ServerKind.parse("garboard", launcher.toString()).command())
                .containsExactly(launcher.toString(), "server");
    }
}

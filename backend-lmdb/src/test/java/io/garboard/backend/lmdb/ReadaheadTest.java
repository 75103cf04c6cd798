package io.garboard.backend.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.spi.storage.StateMachineStorage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
class ReadaheadTest {

    @Test
    void memoryMapIsAdvisedForRandomAccess(@TempDir Path directory) throws Exception {
        String real = directory.toRealPath().toString();
        StateMachineStorage storage = Opened.open(directory, Map.of());
        try (storage) {
            String flags = Files.readAllLines(Path.of("/proc/self/smaps")).stream()
                    .dropWhile(line -> !(line.contains(real) && line.endsWith(".mdb")))
                    .filter(line -> line.startsWith("VmFlags:"))
                    .findFirst()
                    .orElseThrow();
            assertThat(flags).contains(" rr");
        }
    }
}

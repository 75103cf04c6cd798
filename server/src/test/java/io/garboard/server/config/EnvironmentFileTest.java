package io.garboard.server.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EnvironmentFileTest {

    @TempDir
    private Path directory;

    private Map<String, String> read(String text) throws IOException {
        return EnvironmentFile.read(Files.writeString(directory.resolve("etcd.env"), text));
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n"})
    void readsWhatSystemdReads(String lineEnd) throws IOException {
        String text = String.join(
                lineEnd,
                "\ufeffA=old",
                "#[Member]",
                "#X=1",
                " ; Y='",
                "A=m1=http://a:2380#1",
                "  B = two words  ",
                "export C=\"a \\\"b\\\" \\n\"",
                "D='$x\\'",
                "E=m1,\\",
                "m2",
                "F=",
                "G=\"m1,\\",
                "m2\"");

        assertThat(read(text))
                .isEqualTo(Map.of(
                        "A",
                        "m1=http://a:2380#1",
                        "B",
                        "two words",
                        "C",
                        "a \"b\" \\n",
                        "D",
                        "$x\\",
                        "E",
                        "m1,m2",
                        "F",
                        "",
                        "G",
                        "m1,m2"));
    }

    @Test
    void aLongValueIsRead() throws IOException {
        String value = "x".repeat(100_000);

        assertThat(read("A=" + value + "\nB=\"" + value + "\"")).isEqualTo(Map.of("A", value, "B", value));
    }

    @Test
    void otherFilesAreRefusedWithoutTheirValues() {
        assertThatThrownBy(() -> read("name: m1\n")).hasMessageContaining("--config-file");
        assertThatThrownBy(() -> read("A=\"hunter2\n"))
                .hasMessageContaining("unmatched quote")
                .hasMessageNotContaining("hunter2");
    }
}

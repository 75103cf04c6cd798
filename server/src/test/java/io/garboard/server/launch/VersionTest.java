package io.garboard.server.launch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class VersionTest {

    @Test
    void etcdsFirstLineIsWhatToolsParse() {
        assertThat(Version.current().etcdText().lines().findFirst()).hasValue("etcd Version: 3.7.1");
        assertThat(Version.current().etcdText()).contains("\nGit SHA: ", "\nGo OS/Arch: linux/");
    }

    @Test
    void theBuildFillsItIn() {
        assertThat(Version.current().garboard()).matches("\\d+\\.\\d+\\.\\d+(-rc\\.\\d+)?(-SNAPSHOT)?");
        assertThat(Version.current().revision()).isNotBlank().doesNotContain("$");
    }

    @Test
    void theChartAndTheExamplesHaveTheJarsVersion() throws IOException {
        String version = Version.current().garboard();
        // Helm would not match a pre-release to a parent chart's version range.
        assertThat(Files.readAllLines(Path.of("../deploy/chart/Chart.yaml")))
                .contains("version: " + version.replace("-SNAPSHOT", ""));
        assertThat(Path.of("../examples/kubernetes/kubeadm.yaml"))
                .content()
                .contains("imageTag: " + version.replace("-SNAPSHOT", "") + "-kubeadm");
        for (String example : List.of("backend-memory", "backend-rocksdb")) {
            assertThat(Path.of("../examples", example, "pom.xml"))
                    .content()
                    .contains("<garboard.version>" + version + "<");
        }
    }
}

package io.garboard.conformance.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One data directory under a running control plane: etcd, then Garboard, then encryption, then two more backends. */
@Tag("conformance")
class SidecarLifeTest {
    @Test
    void kubectlReadsTheSameObjectsAfterEachStep(@TempDir Path directory) throws Exception {
        assumeThat(ControlPlane.isInstalled() && Binaries.isInstalled("kubectl"))
                .as("a control plane and kubectl on the PATH")
                .isTrue();
        Path plugins = Binaries.repositoryRoot().resolve("examples/backend-rocksdb/target/plugins");
        assumeThat(plugins).as("built by examples/backend-rocksdb/verify").exists();
        Certificates tls = new Certificates(directory);
        tls.sign("server");
        EncryptionFiles keys = new EncryptionFiles(directory);
        keys.configure(List.of("/registry/secrets/"));
        List<String> urls = List.of("https://127.0.0.1:" + ServerProcess.somePort());
        List<List<String>> steps = List.of(
                List.of(),
                List.of(keys.flag()),
                List.of(keys.flag(), "--backend=sqlite"),
                List.of(keys.flag(), "--backend=rocksdb", "--plugin-dir=" + plugins));
        try (ServerProcess store = ServerProcess.launch(
                        ServerKind.ETCD,
                        urls,
                        "--cert-file=" + tls.path("server.crt"),
                        "--key-file=" + tls.path("server.key"),
                        "--trusted-ca-file=" + tls.path("ca.crt"));
                ControlPlane plane = ControlPlane.start(directory, tls, urls)) {
            List<String> get = new ArrayList<>(List.of("get", "-o", "yaml", "secret"));
            for (List<String> flags : steps) {
                // By name, so that the API server reads the store and not its cache.
                String name = "step-" + steps.indexOf(flags);
                get.add(name);
                plane.kubectl("create", "secret", "generic", name, "--from-literal=password=" + name);
                String before = plane.kubectl(get.toArray(String[]::new));
                store.stop();
                store.become(null);
                store.startWithoutWaiting(flags.toArray(String[]::new));
                store.awaitReady();
                assertThat(plane.kubectl(get.toArray(String[]::new)))
                        .contains("name: " + name)
                        .isEqualTo(before);
            }
            assertThat(store.log())
                    .contains(
                            "imported etcd's data",
                            "converted the backend to sqlite",
                            "converted the backend to rocksdb");
        }
    }
}

package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.cluster.ClusterUnderLoad;
import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Release;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Until the last member is upgraded, the others can return to the last release. */
@Tag("conformance")
class RollbackTest {

    @Test
    void upgradedMembersRollBackAfterAStopAndAfterAKill(@TempDir Path directory) throws Exception {
        Path jar = Release.latest().serverJar();
        Path store = Files.createDirectory(directory.resolve("store"));
        String backups = "--backup-config="
                + Files.writeString(
                        directory.resolve("backup.yaml"),
                        "store: {type: directory, path: " + store + "}\nchanges: 1s\n");
        EncryptionFiles keys = new EncryptionFiles(directory);
        keys.configure(List.of("secrets/"));
        List<ServerKind> kinds =
                List.of(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE, ServerKind.GARBOARD_LMDB);
        try (ClusterProcesses cluster =
                ClusterProcesses.launch(kinds, member -> member.release(jar), backups, keys.flag())) {
            List<ServerProcess> upgraded = cluster.members().subList(0, 2);
            for (ServerProcess member : upgraded) {
                member.stop();
                member.release(null);
                member.start();
            }
            cluster.etcdctl().run("move-leader", cluster.hexIdOf(upgraded.get(0)));
            assertThat(new Etcdctl(upgraded.get(0).endpoint())
                            .insist("put", "secrets/upgraded", Secrets.NEEDLE)
                            .out())
                    .isEqualTo("OK\n");

            try (ClusterUnderLoad load = new ClusterUnderLoad(
                    cluster.members(), cluster::logTails, new SplittableRandom(Long.getLong("seed", 1)))) {
                cluster.awaitBackup();
                for (ServerProcess member : upgraded) {
                    load.awaitWrites("before " + member.name() + " rolls back");
                    if (member == upgraded.get(0)) {
                        member.kill();
                    } else {
                        member.stop();
                    }
                    member.release(jar);
                    member.start();
                }
                load.awaitWrites("after the rollback");
                load.finish();
            }
            cluster.awaitBackup();
            for (ServerProcess member : cluster.members()) {
                assertThat(new Etcdctl(member.endpoint())
                                .insist("get", "secrets/upgraded")
                                .out())
                        .contains(Secrets.NEEDLE);
            }
        }
    }
}

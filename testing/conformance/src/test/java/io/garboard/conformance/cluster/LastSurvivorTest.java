package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The other member is lost for good, the survivor has a corrupt row, and its supervisor restarts it before anybody looks. */
@Tag("conformance")
class LastSurvivorTest {

    @Test
    void aQuarantinedBackendIsPutBack() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.launch(
                ServerKind.GARBOARD_LMDB, 2, "--snapshot-count=10", "--snapshot-catchup-entries=5")) {
            OldWrites.write(cluster, "kept", "victim");
            ServerProcess survivor = cluster.member(1);
            cluster.members().forEach(ServerProcess::kill);
            try (DirectoryStream<Path> files =
                    Files.newDirectoryStream(survivor.dataDirectory().resolve("member/storage"), "*.mdb")) {
                Path file = files.iterator().next();
                String content = Files.readString(file, StandardCharsets.ISO_8859_1);
                Files.writeString(
                        file,
                        content.replace(OldWrites.valueOf("victim"), OldWrites.valueOf("vicTim")),
                        StandardCharsets.ISO_8859_1);
            }

            survivor.startWithoutWaiting("--drop-damaged-rows");
            Await.eagerly(
                    Duration.ofMinutes(2),
                    survivor::logTail,
                    () -> survivor.log().contains("is kept until the repair is complete"));
            survivor.kill();
            survivor.startWithoutWaiting("--force-new-cluster");
            assertThat(survivor.awaitEnd()).isEqualTo(1);
            assertThat(survivor.logTail()).contains("add --drop-damaged-rows");

            survivor.startWithoutWaiting("--force-new-cluster", "--drop-damaged-rows");
            survivor.awaitReady();
            assertThat(OldWrites.read(survivor)).containsExactly("kept");
        }
    }
}

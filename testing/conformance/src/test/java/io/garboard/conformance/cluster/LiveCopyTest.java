package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A single member's directory as {@code cp -r} leaves it, if it reaches the backend after the WAL. */
@Tag("conformance")
class LiveCopyTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBackendThatIsAheadOfItsWalIsServedUnlessItIsTorn(boolean torn, @TempDir Path saved) throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.launch(
                ServerKind.GARBOARD_LMDB, 1, "--snapshot-count=10", "--snapshot-catchup-entries=5")) {
            ServerProcess member = cluster.members().get(0);
            Path data = member.dataDirectory().resolve("member");
            member.kill();
            replaceFiles(saved, data.resolve("wal"));
            member.startWithoutWaiting();
            member.awaitReady();
            OldWrites.write(cluster, "kept", "victim");
            // After a clean stop, an ordinary start reads no rows.
            member.stop();
            replaceFiles(data.resolve("wal"), saved);
            if (torn) {
                tear(data.resolve("storage"));
            }

            member.startWithoutWaiting();
            if (torn) {
                assertThat(member.awaitEnd()).isEqualTo(1);
                assertThat(member.logTail()).contains("corrupt rows", "victim");
                assertThat(data.resolve("set-aside")).doesNotExist();
            } else {
                member.awaitReady();
                assertThat(OldWrites.read(member)).containsExactly("kept", "victim");
                assertThat(data.resolve("set-aside/member/wal")).isNotEmptyDirectory();
                Await.eagerly(
                        Duration.ofMinutes(2),
                        member::logTail,
                        () -> member.log().contains("writes_may_be_missing"));
            }
        }
    }

    private static void replaceFiles(Path target, Path source) throws IOException {
        try (DirectoryStream<Path> old = Files.newDirectoryStream(target);
                DirectoryStream<Path> files = Files.newDirectoryStream(source)) {
            for (Path file : old) {
                Files.delete(file);
            }
            for (Path file : files) {
                Files.copy(file, target.resolve(file.getFileName()));
            }
        }
    }

    private static void tear(Path storage) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(storage, "*.mdb")) {
            Path file = files.iterator().next();
            String content = Files.readString(file, StandardCharsets.ISO_8859_1);
            Files.writeString(
                    file,
                    content.replace(OldWrites.valueOf("victim"), OldWrites.valueOf("vicTim")),
                    StandardCharsets.ISO_8859_1);
        }
    }
}

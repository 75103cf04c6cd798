package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A WAL file that a file system repair or an interrupted copy has cut short. */
@Tag("conformance")
class ShortWalTest {

    @Test
    void theOnlyMemberKeepsTheRestAndReportsTheLoss(@TempDir Path directory) throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.GARBOARD_LMDB, 1)) {
            ServerProcess member = cluster.member(1);
            writeAndCut(cluster, member);

            String data = member.dataDirectory().toString();
            assertThat(Tool.GARBOARD
                            .run(
                                    "snapshot",
                                    "restore",
                                    data,
                                    "--data-dir",
                                    directory.resolve("new").toString())
                            .err())
                    .contains("the file was cut short");
            member.start();

            assertThat(OldWrites.read(member)).contains("early");
            assertThat(member.dataDirectory().resolve("member/set-aside/member/wal"))
                    .isNotEmptyDirectory();
            Await.eagerly(
                    Duration.ofMinutes(2), member::logTail, () -> member.log().contains("writes_may_be_missing"));
        }
    }

    @Test
    void aMemberOfAClusterFetchesWhatItHasLost() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.GARBOARD_LMDB, 3)) {
            ServerProcess member = cluster.leader();
            // A clean stop commits the member list to the backend.
            member.stop();
            member.start();
            writeAndCut(cluster, member);

            member.start();

            assertThat(OldWrites.read(member)).containsExactly("early", "late");
            assertThat(member.log()).contains("the file was cut short", "will be fetched from the other members");
        }
    }

    private static void writeAndCut(ClusterProcesses cluster, ServerProcess member) throws Exception {
        for (String name : new String[] {"early", "late"}) {
            cluster.etcdctl().insist("put", "old/" + name, OldWrites.valueOf(name));
        }
        assertThat(OldWrites.read(member)).containsExactly("early", "late");
        member.kill();
        cutAt(member.dataDirectory().resolve("member/wal"), OldWrites.valueOf("late"));
    }

    private static void cutAt(Path wal, String text) throws IOException {
        try (DirectoryStream<Path> segments = Files.newDirectoryStream(wal, "*.wal")) {
            Path segment = segments.iterator().next();
            int at = Files.readString(segment, StandardCharsets.ISO_8859_1).indexOf(text);
            try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
                file.setLength(at);
            }
        }
    }
}

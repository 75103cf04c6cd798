package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Release;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import io.garboard.etcd.rpc.PutRequest;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The last release is killed during an import or a restore, as soon as a file appears, and this one takes over. */
@Tag("conformance")
class InterruptedUpgradeTest {

    /** So many that the step is still under way when the kill arrives. The outcome must be the same if it is not. */
    private static final int MEGABYTES = 8;

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"member.unfinished/storage/ENGINE", "member.unfinished/NEW-HISTORY"})
    void anImportIsCompleted(String file) throws Exception {
        try (ServerProcess server = ServerProcess.launch(ServerKind.ETCD)) {
            fill(server);
            server.stop();
            server.become(ServerKind.GARBOARD_LMDB);

            killAt(server, file);

            server.start();
            assertThat(keys(server)).isEqualTo(MEGABYTES);
            assertThat(server.dataDirectory().resolve("etcd-before-import/snap/db"))
                    .exists();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"member/restore/backend", "member/set-aside"})
    void aRestoreIsCompleted(String file) throws Exception {
        Path store = Files.createDirectory(directory.resolve("store"));
        String backups = "--backup-config="
                + Files.writeString(
                        directory.resolve("backup.yaml"), "store: {type: directory, path: " + store + "}\n");
        try (ServerProcess server = ServerProcess.prepare(ServerKind.GARBOARD_LMDB, "--self-managed", backups)) {
            server.release(Release.latest().serverJar());
            server.start();
            fill(server);
            Tool.GARBOARD.output("backup", "now", "--endpoints=" + server.endpoint());
            server.stop();

            killAt(server, file, "--restore-id=back");

            server.startWithoutWaiting("--restore-id=back");
            server.awaitReady();
            assertThat(keys(server)).isEqualTo(MEGABYTES);
            assertThat(server.dataDirectory().resolve("member/wal/decided-restore-back"))
                    .exists();
            assertThat(server.dataDirectory().resolve("member/set-aside/member/storage"))
                    .isNotEmptyDirectory();
        }
    }

    private static void killAt(ServerProcess server, String file, String... flags) throws Exception {
        server.release(Release.latest().serverJar());
        server.startWithoutWaiting(flags);
        while (!Files.exists(server.dataDirectory().resolve(file))
                && !server.log().contains("imported etcd's data")
                && !server.log().contains("restored: ")) {
            assertThat(server.isRunning()).as(server.logTail()).isTrue();
            Thread.sleep(2);
        }
        server.kill();
        server.release(null);
    }

    private static void fill(ServerProcess server) {
        try (EtcdClient client = server.connect()) {
            for (int i = 0; i < MEGABYTES; i++) {
                client.kv()
                        .put(PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k" + i))
                                .setValue(ByteString.copyFrom(new byte[1 << 20]))
                                .build());
            }
        }
    }

    private static long keys(ServerProcess server) throws Exception {
        return new Etcdctl(server.endpoint())
                .insist("get", "k", "--prefix", "--keys-only")
                .out()
                .lines()
                .filter(line -> !line.isEmpty())
                .count();
    }
}

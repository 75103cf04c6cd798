package io.garboard.conformance.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A restarted member has forgotten the simple tokens, as on etcd. */
@Tag("conformance")
class RestartsWithUsersTest {

    private static final String ROOT = "--user=root:secret";

    @TempDir
    private Path directory;

    @Test
    void theGoClientKeepsWritingAndKeepsItsLease() throws Exception {
        assumeThat(Binaries.isInstalled("session"))
                .as("built by testing/drivers/go-clients")
                .isTrue();
        try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.GARBOARD_LMDB, 3)) {
            enableAuth(cluster.member(1));
            List<String> command =
                    new ArrayList<>(List.of(Binaries.find("session").toString()));
            cluster.members().forEach(member -> command.add(member.endpoint()));
            try (ClientProgram client = new ClientProgram(directory.resolve("session.log"), command)) {
                assertThat(client.ask()).isEqualTo("ok");
                for (ServerProcess member : cluster.members()) {
                    member.stop();
                    member.start();
                    assertThat(client.ask())
                            .as("after the restart of " + member.name())
                            .isEqualTo("ok");
                }
            }
        }
    }

    /** grpc-proxy resumes a watch with the token that created it, and does not tell its client of the refusal. */
    @ParameterizedTest
    @EnumSource(names = {"ETCD", "GARBOARD_LMDB"})
    void aWatchThroughGrpcProxyStopsWithSimpleTokens(ServerKind kind) throws Exception {
        watchAcrossRestart(kind, "simple", false);
    }

    @ParameterizedTest
    @EnumSource(names = {"ETCD", "GARBOARD_LMDB"})
    void aWatchThroughGrpcProxyResumesWithJwts(ServerKind kind) throws Exception {
        Path key = Files.writeString(directory.resolve("jwt.key"), "k".repeat(32));
        watchAcrossRestart(kind, "jwt,sign-method=HS256,ttl=1h,priv-key=" + key, true);
    }

    private void watchAcrossRestart(ServerKind kind, String tokens, boolean resumes) throws Exception {
        int port = ServerProcess.somePort();
        try (ServerProcess member = ServerProcess.launch(kind, "--auth-token=" + tokens);
                ClientProgram proxy = new ClientProgram(
                        directory.resolve("proxy.log"),
                        Binaries.etcd().toString(),
                        "grpc-proxy",
                        "start",
                        "--endpoints=" + member.endpoint(),
                        "--listen-addr=127.0.0.1:" + port,
                        "--advertise-client-url=127.0.0.1:" + port)) {
            enableAuth(member);
            ClientProgram.awaitListening(port);
            Etcdctl etcdctl = new Etcdctl("127.0.0.1:" + port);
            Path events = directory.resolve("events");
            Process watch = etcdctl.start(events, ROOT, "watch", "key");
            try {
                putUntilWatched(etcdctl, "before", events, proxy);
                member.stop();
                member.start();
                if (resumes) {
                    putUntilWatched(etcdctl, "after", events, proxy);
                } else {
                    for (int i = 0; i < 10; i++) {
                        Await.until(
                                ClientProgram.PATIENCE,
                                proxy::log,
                                () -> etcdctl.run(ROOT, "put", "key", "after").exitCode() == 0);
                    }
                    assertThat(Files.readString(events)).doesNotContain("after");
                }
                assertThat(watch.isAlive()).as(Files.readString(events)).isTrue();
            } finally {
                watch.destroyForcibly();
            }
        }
    }

    private static void putUntilWatched(Etcdctl etcdctl, String value, Path events, ClientProgram proxy) {
        Await.until(
                ClientProgram.PATIENCE,
                proxy::log,
                () -> etcdctl.run(ROOT, "put", "key", value).exitCode() == 0
                        && Files.readString(events).contains(value));
    }

    private static void enableAuth(ServerProcess member) throws Exception {
        for (String command : List.of("user add root:secret", "user grant-role root root", "auth enable")) {
            Etcdctl.Result result = new Etcdctl(member.endpoint()).insist(command.split(" ", -1));
            assertThat(result.exitCode()).as(result.err()).isZero();
        }
    }
}

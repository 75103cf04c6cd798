package io.garboard.conformance.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import io.garboard.etcd.rpc.AuthUserAddRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What lets anyone in is named by {@code preflight} before an import, and by {@code status} and the log after it. */
@Tag("conformance")
class OpenDoorsTest {

    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Test
    void aUserWithAnEmptyPassword() throws Exception {
        String warning = "Anyone can log in with an empty password as: careless";
        try (ServerProcess server = ServerProcess.launch(ServerKind.ETCD, "--bcrypt-cost=4")) {
            try (EtcdClient client = server.connect()) {
                var unused = client.auth()
                        .userAdd(AuthUserAddRequest.newBuilder()
                                .setName("careless")
                                .build());
            }
            Etcdctl etcdctl = new Etcdctl(server.endpoint());
            for (String command : List.of(
                    "user add root:pw",
                    "user grant-role root root",
                    "user add certified --no-password",
                    "auth enable")) {
                etcdctl.insist(command.split(" ", -1));
            }
            // These flags are only read: nothing listens on the peer URL.
            var preflight = Tool.GARBOARD.run(
                    "preflight",
                    "--endpoints=" + server.endpoint(),
                    "--user=root:pw",
                    "--",
                    "--data-dir=" + server.dataDirectory(),
                    "--listen-peer-urls=http://0.0.0.0:2380");
            assertThat(preflight.err()).contains(warning + ". ", "anyone who reaches http://0.0.0.0:2380");
            assertThat(preflight.exitCode()).as(preflight.out()).isZero();

            server.stop();
            server.become(null);
            server.start();
            awaitStatus(server, warning, "--user=root:pw");

            etcdctl.insist("--user=root:pw", "user", "delete", "careless");
            Await.until(PATIENCE, server::logTail, () -> !status(server, "--user=root:pw")
                    .contains("empty password"));
        }
    }

    @Test
    void aPlainUrlBesideClientCertificates(@TempDir Path directory) throws Exception {
        Certificates certificates = new Certificates(directory);
        certificates.sign("server");
        try (ServerProcess server = ServerProcess.launch(
                ServerKind.GARBOARD_LMDB,
                "--client-cert-auth",
                "--cert-file=" + certificates.path("server.crt"),
                "--key-file=" + certificates.path("server.key"),
                "--trusted-ca-file=" + certificates.path("ca.crt"))) {
            awaitStatus(server, "127.0.0.1:" + server.clientPort() + " takes anyone");
        }
    }

    private static void awaitStatus(ServerProcess server, String warning, String... flags) {
        Await.until(
                PATIENCE,
                server::logTail,
                () -> status(server, flags).contains(warning) && server.log().contains(warning));
    }

    private static String status(ServerProcess server, String... flags) throws Exception {
        return Tool.GARBOARD
                .run(Stream.concat(Stream.of("status", "--endpoints=" + server.endpoint()), Stream.of(flags))
                        .toArray(String[]::new))
                .out();
    }
}

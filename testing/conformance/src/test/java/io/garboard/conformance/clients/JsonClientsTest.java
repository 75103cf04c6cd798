package io.garboard.conformance.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Debian's Patroni with PostgreSQL, and etcd3gw behind nginx, through a rolling restart. */
@Tag("conformance")
class JsonClientsTest {

    private static final Path POSTGRESQL = Path.of("/usr/lib/postgresql");
    private static final String WATCH =
            "POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: 33\r\n\r\n{\"create_request\":{\"key\":\"aw==\"}}";
    private static final String RENEWED = "the leader with the lock";

    @TempDir
    private Path directory;

    @Test
    void postgresqlStaysPrimary() throws Exception {
        assumeThat(Binaries.isInstalled("patroni") && Files.exists(POSTGRESQL))
                .as("Patroni and PostgreSQL")
                .isTrue();
        try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.GARBOARD_LMDB, 3);
                ClientProgram patroni = patroni(cluster)) {
            awaitRenewal(patroni);
            for (ServerProcess member : cluster.members()) {
                member.stop();
                awaitRenewal(patroni);
                member.start();
            }

            // Its peers cannot reach this port, so the member waits.
            ServerProcess waiting = cluster.member(1);
            waiting.stop();
            waiting.startWithoutWaiting("--listen-peer-urls=http://127.0.0.1:" + ServerProcess.somePort());
            ClientProgram.awaitListening(waiting.clientPort());
            try (ClientProgram observer = python("patroni_client.py", hosts(cluster))) {
                assertThat(observer.ask()).isEqualTo("primary");
            }
            awaitRenewal(patroni);
            assertThat(patroni.log()).doesNotContainIgnoringCase("demot");
        }
    }

    @Test
    void etcd3gwWritesThroughNginxAndWatchesDirectly() throws Exception {
        assumeThat(Binaries.isInstalled("nginx") && Files.exists(Path.of("/usr/lib/python3/dist-packages/etcd3gw")))
                .as("nginx and etcd3gw")
                .isTrue();
        int port = ServerProcess.somePort();
        try (ClusterProcesses cluster = ClusterProcesses.launch(ServerKind.GARBOARD_LMDB, 3);
                ClientProgram nginx = nginx(cluster, port)) {
            ClientProgram.awaitListening(port);
            try (ClientProgram client = python(
                    "etcd3gw_client.py",
                    List.of(
                            Integer.toString(port),
                            Integer.toString(cluster.member(1).clientPort())))) {
                assertThat(client.ask()).as(client::log).isEqualTo("0");
                for (ServerProcess member : cluster.members()) {
                    long failures = client.log().lines().count();
                    // An open watch prolongs the stop.
                    try (Socket watch = new Socket(InetAddress.getLoopbackAddress(), member.clientPort())) {
                        watch.getOutputStream().write(WATCH.getBytes(UTF_8));
                        assertThat(watch.getInputStream().read()).isPositive();
                        member.stop();
                    }
                    // The kernel resets a connection that is still in the backlog when the listener closes.
                    assertThat(client.log().lines().count()).as(nginx::log).isLessThanOrEqualTo(failures + 1);
                    int logged = member.log().length();
                    member.start();
                    String failed = client.ask();
                    // On a starved machine the member may wait for a quorum, and then closes API connections.
                    if (!member.log().substring(logged).contains("no_quorum")) {
                        assertThat(failed).as(nginx::log).isIn("0", "1");
                    }
                }
                System.out.println("failed writes: " + client.log().lines().count());
            }
        }
    }

    /** Twice, since the first may have begun earlier. */
    private static void awaitRenewal(ClientProgram patroni) {
        int from = patroni.log().length();
        Await.until(
                ClientProgram.PATIENCE,
                patroni::log,
                () -> patroni.log().substring(from).split(RENEWED, -1).length > 2);
    }

    private static List<String> hosts(ClusterProcesses cluster) {
        return cluster.members().stream()
                .map(member -> "127.0.0.1:" + member.clientPort())
                .toList();
    }

    private ClientProgram python(String script, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(
                List.of("/usr/bin/python3", Binaries.repositoryRoot() + "/testing/drivers/python/" + script));
        command.addAll(arguments);
        return new ClientProgram(directory.resolve(script + ".log"), command);
    }

    private ClientProgram patroni(ClusterProcesses cluster) throws IOException {
        Path programs;
        try (Stream<Path> versions = Files.list(POSTGRESQL)) {
            programs = versions.map(version -> version.resolve("bin"))
                    .filter(bin -> Files.exists(bin.resolve("initdb")))
                    .findAny()
                    .orElseThrow();
        }
        Path config = Files.writeString(directory.resolve("patroni.yaml"), """
                scope: db
                name: primary
                etcd3: {hosts: '%1$s'}
                restapi: {listen: '127.0.0.1:%2$d', connect_address: '127.0.0.1:%2$d'}
                watchdog: {mode: 'off'}
                bootstrap:
                  dcs: {ttl: 120, loop_wait: 1, retry_timeout: 50}
                  initdb: [no-sync]
                postgresql:
                  listen: 127.0.0.1:%3$d
                  connect_address: 127.0.0.1:%3$d
                  bin_dir: %4$s
                  data_dir: %5$s/data
                  pgpass: %5$s/pgpass
                  parameters: {unix_socket_directories: ''}
                  authentication: {superuser: {username: postgres}, replication: {username: replicator}}
                """.formatted(
                        String.join(",", hosts(cluster)),
                        ServerProcess.somePort(),
                        ServerProcess.somePort(),
                        programs,
                        directory));
        List<String> command = new ArrayList<>();
        // PostgreSQL refuses to run as root.
        if (System.getProperty("user.name").equals("root")) {
            var owner =
                    directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("nobody");
            Files.setOwner(directory, owner);
            Files.setOwner(config, owner);
            command.addAll(List.of("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "--reset-env"));
        }
        command.addAll(List.of(Binaries.find("patroni").toString(), config.toString()));
        return new ClientProgram(directory.resolve("patroni.log"), command);
    }

    /** With max_fails=0, nginx keeps trying a member that stops. */
    private ClientProgram nginx(ClusterProcesses cluster, int port) throws IOException {
        String servers = hosts(cluster).stream()
                .map(host -> "server " + host + " max_fails=0;")
                .collect(Collectors.joining(" "));
        Path config = Files.writeString(directory.resolve("nginx.conf"), """
                daemon off;
                master_process off;
                pid nginx.pid;
                events {}
                http {
                  access_log off;
                  client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
                  upstream members { %s }
                  server {
                    listen 127.0.0.1:%d;
                    location / { proxy_pass http://members; proxy_http_version 1.1; proxy_buffering off; }
                  }
                }
                """.formatted(servers, port));
        return new ClientProgram(
                directory.resolve("nginx.log"),
                "nginx",
                "-e",
                "stderr",
                "-p",
                directory.toString(),
                "-c",
                config.toString());
    }
}

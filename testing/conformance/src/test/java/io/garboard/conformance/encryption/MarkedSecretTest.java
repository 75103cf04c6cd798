package io.garboard.conformance.encryption;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.Children;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Under each set-up of the manual, a Secret is in no file and no log, and no port gives it to a stranger. No set-up names
 * the control plane's prefix, a console token or a key for the backups.
 */
@Tag("conformance")
class MarkedSecretTest {
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String KEY = "/tenant/secrets/shop/db";
    private static final String SECRET =
            "{\"kind\":\"Secret\",\"apiVersion\":\"v1\",\"data\":\"" + Secrets.NEEDLE + "\"}";

    private final SecretSearch search = new SecretSearch(KEY, SECRET);
    private final List<Process> processes = new ArrayList<>();
    private final Node first = new Node("m1");

    @TempDir
    private Path directory;

    private String encryption;
    private String backups;

    private record Node(String name, String client, String peer) {
        Node(String name) {
            this(
                    name,
                    "https://127.0.0.1:" + ServerProcess.somePort(),
                    "https://127.0.0.1:" + ServerProcess.somePort());
        }
    }

    @BeforeEach
    void writeFiles() throws Exception {
        new Certificates(directory).sign("store");
        EncryptionFiles files = new EncryptionFiles(directory);
        files.configure(List.of());
        encryption = files.flag();
        Path store = Files.createDirectory(directory.resolve("backups"));
        String config = "store: {type: directory, path: " + store + "}\nchanges: 1s\n";
        backups = "--backup-config=" + Files.writeString(directory.resolve("backup.yaml"), config);
    }

    @AfterEach
    void killAll() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
            Children.remove(process);
        }
        processes.clear();
    }

    @Test
    void theSearchFindsItWithoutEncryptionAndWithACertificate() throws Exception {
        startServer(first, backups);
        put(first);
        awaitBackup();
        assertThat(search.atPorts(processes.get(0), "--cert", file("store.crt"), "--key", file("store.key")))
                .containsExactly(first.client + "/v3/kv/range");
        killAll();
        assertThat(search.inFiles(directory))
                .map(Path::toString)
                .anyMatch(file -> file.endsWith(".wal"))
                .anyMatch(file -> file.endsWith(".gz"));
    }

    @Test
    void flags() throws Exception {
        startServer(first, encryption, backups);
        put(first);
        awaitBackup();
        garboard("snapshot", "save", file("saved.db"));
        assertThat(directory.resolve("saved.db")).isNotEmptyFile();
        assertHidden();
    }

    @Test
    void aConfigFileWithFlagsBesideIt() throws Exception {
        String tls = "{cert-file: store.crt, key-file: store.key, client-cert-auth: true, trusted-ca-file: ca.crt}";
        Files.writeString(directory.resolve("garboard.yaml"), """
                data-dir: data
                listen-client-urls: %1$s
                advertise-client-urls: %1$s
                client-transport-security: %3$s
                listen-peer-urls: %2$s
                initial-advertise-peer-urls: %2$s
                peer-transport-security: %3$s
                """.formatted(first.client, first.peer, tls));
        start(first, garboardCommand("server", "--config-file=garboard.yaml", encryption, backups, console()));
        put(first);
        awaitBackup();
        assertHidden();
    }

    @Test
    void threeSelfManagedMembers() throws Exception {
        List<Node> nodes = List.of(first, new Node("m2"), new Node("m3"));
        String list = nodes.stream().map(node -> node.name + "=" + node.peer).collect(Collectors.joining(","));
        for (Node node : nodes) {
            startServer(node, "--self-managed", "--initial-cluster=" + list, encryption, backups);
        }
        for (Node node : nodes) {
            put(node);
        }
        awaitBackup();
        assertHidden();
    }

    @Test
    void encryptionAndBackupsAreTurnedOnLater() throws Exception {
        startServer(first);
        put(first);
        killAll();
        startServer(first, encryption, backups);
        awaitErasure();
        awaitBackup();
        assertHidden();
    }

    @Test
    void anImportOfEtcd() throws Exception {
        startEtcd();
        put(first);
        killAll();
        startServer(first, encryption, backups);
        awaitErasure();
        Await.until(
                PATIENCE,
                this::logs,
                () -> Files.notExists(directory.resolve("m1/etcd-before-import"))
                        && Files.notExists(directory.resolve("m1/etcd-before-import.deleting")));
        assertHidden();
    }

    @Test
    void aProxyInFrontOfEtcd() throws Exception {
        startEtcd();
        Node proxy = new Node("proxy");
        List<String> command = garboardCommand(
                "proxy",
                "--upstream=" + first.client,
                "--upstream-cacert=ca.crt",
                "--upstream-cert=store.crt",
                "--upstream-key=store.key",
                encryption,
                console());
        command.addAll(clientFlags(proxy));
        start(proxy, command);
        put(proxy);
        assertHidden();
    }

    private void assertHidden() throws Exception {
        for (Process process : processes) {
            assertThat(search.atPorts(process)).isEmpty();
            assertThat(process.isAlive()).as(this::logs).isTrue();
        }
        killAll();
        assertThat(search.inFiles(directory)).isEmpty();
    }

    private static String console() {
        return "--console-listen-url=http://127.0.0.1:" + ServerProcess.somePort();
    }

    private static List<String> clientFlags(Node node) {
        return List.of(
                "--listen-client-urls=" + node.client,
                "--cert-file=store.crt",
                "--key-file=store.key",
                "--client-cert-auth",
                "--trusted-ca-file=ca.crt",
                "--listen-metrics-urls=http://127.0.0.1:" + ServerProcess.somePort(),
                "--log-level=debug");
    }

    private static List<String> memberFlags(Node node) {
        List<String> flags = new ArrayList<>(clientFlags(node));
        flags.addAll(List.of(
                "--name=" + node.name,
                "--data-dir=" + node.name,
                "--advertise-client-urls=" + node.client,
                "--listen-peer-urls=" + node.peer,
                "--initial-advertise-peer-urls=" + node.peer,
                "--peer-cert-file=store.crt",
                "--peer-key-file=store.key",
                "--peer-client-cert-auth",
                "--peer-trusted-ca-file=ca.crt"));
        return flags;
    }

    private static List<String> garboardCommand(String... arguments) {
        List<String> command = new ArrayList<>(Tool.GARBOARD.command());
        command.addAll(List.of(arguments));
        return command;
    }

    private void startServer(Node node, String... flags) throws IOException {
        List<String> command = garboardCommand("server", console());
        command.addAll(memberFlags(node));
        command.addAll(List.of(flags));
        start(node, command);
    }

    private void startEtcd() throws IOException {
        // At the level debug, etcd itself logs the values of requests.
        start(
                first,
                Stream.concat(
                                Stream.of(Binaries.etcd().toString()),
                                memberFlags(first).stream().filter(flag -> !flag.startsWith("--log-level")))
                        .toList());
    }

    private void start(Node node, List<String> command) throws IOException {
        Process process = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve(node.name + ".log").toFile()))
                .start();
        Children.add(process);
        processes.add(process);
    }

    private String file(String name) {
        return directory.resolve(name).toString();
    }

    private String[] withCertificate(String... arguments) {
        Stream<String> tls =
                Stream.of("--cacert=" + file("ca.crt"), "--cert=" + file("store.crt"), "--key=" + file("store.key"));
        return Stream.concat(Stream.of(arguments), tls).toArray(String[]::new);
    }

    private void put(Node node) throws Exception {
        Etcdctl etcdctl = new Etcdctl(node.client);
        Await.until(
                PATIENCE,
                this::logs,
                () -> etcdctl.run(withCertificate("put", KEY, SECRET, "--command-timeout=10s"))
                                .exitCode()
                        == 0);
        assertThat(etcdctl.insist(withCertificate("get", KEY)).out()).contains(SECRET);
    }

    private String garboard(String... arguments) throws Exception {
        String[] all = Stream.concat(Stream.of(arguments), Stream.of("--endpoints=" + first.client))
                .toArray(String[]::new);
        return Tool.GARBOARD.spawn(withCertificate(all)).out();
    }

    private void awaitErasure() {
        Await.until(PATIENCE, this::logs, () -> {
            String status = garboard("keyring", "status");
            return status.contains("encrypted: /tenant/secrets/")
                    && status.contains("erased from every member's WAL and backend");
        });
    }

    /** Waits until the store has the Secret's revision. */
    private void awaitBackup() throws Exception {
        String fields = new Etcdctl(first.client)
                .insist(withCertificate("get", KEY, "-w", "fields"))
                .out();
        String revision = fields.replaceAll("(?s).*\"ModRevision\" : (\\d+).*", "$1");
        Await.until(PATIENCE, this::logs, () -> {
            try (Stream<Path> files = Files.list(directory.resolve("backups"))) {
                return files.anyMatch(file -> file.getFileName().toString().matches(".*_r" + revision + "_.*\\.gz"));
            }
        });
    }

    private String logs() {
        try (Stream<Path> files = Files.list(directory)) {
            StringBuilder ends = new StringBuilder();
            for (Path log :
                    files.filter(file -> file.toString().endsWith(".log")).toList()) {
                String text = Files.readString(log);
                ends.append(text.substring(Math.max(0, text.length() - 3000)));
            }
            return ends.toString();
        } catch (IOException e) {
            return e.toString();
        }
    }
}

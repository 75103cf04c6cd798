package io.garboard.conformance.etcdctl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Prometheus;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** etcd and Garboard get the same keys and chains, made by openssl, cfssl and kubeadm. Who starts, and who gets in? */
@Tag("conformance")
class TlsDifferentialTest {
    private static final List<ServerKind> BOTH = List.of(ServerKind.ETCD, ServerKind.GARBOARD_LMDB);
    private static final List<String> SERVERS = List.of(
            "rsa",
            "sec1-parameters",
            "p521",
            "ed25519",
            "one-file-crlf",
            "unordered-bundle",
            "long-bundle",
            "no-subject",
            "of-no-subject-ca",
            "cfssl",
            "kubeadm-RSA-2048",
            "kubeadm-ECDSA-P256");

    /** The same key types as others, from another tool or in another file format. The gate presents them as clients only. */
    private static final List<String> REPEATS = List.of("rsa", "one-file-crlf", "cfssl", "kubeadm-ECDSA-P256");

    private static final List<String> CLIENTS = List.of(
            "encipher-only",
            "critical-usages",
            "pinned",
            "of-renewed-ca",
            "inside-constraints",
            "only-common-name",
            "only-address");
    private static final List<String> REFUSED = List.of(
            "outside-constraints",
            "outside-middle",
            "stranger",
            "no-subject-stranger",
            "of-no-subject",
            "of-namesake-ca",
            "no-intermediate",
            "of-a-leaf",
            "of-pinned",
            "server-only",
            "of-server-ca",
            "unknown-critical",
            "expired",
            "expired-pinned",
            "of-expired-ca",
            "too-deep",
            "revoked");

    private static final String SCRIPT =
            Path.of("src/test/resources/tls/make-pki.sh").toAbsolutePath().toString();

    @TempDir
    static Path pki;

    private final int port = ServerProcess.somePort();
    private final String url = "https://127.0.0.1:" + port;

    @BeforeAll
    static void makePki() throws Exception {
        assumeThat(Binaries.isInstalled("cfssl") && Binaries.isInstalled("kubeadm"))
                .as("cfssl and kubeadm are on the PATH")
                .isTrue();
        assertThat(run(List.of("bash", SCRIPT)))
                .as(Files.readString(pki.resolve("output")))
                .isTrue();
    }

    private static boolean run(List<String> command) throws Exception {
        return new ProcessBuilder(command)
                        .directory(pki.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(pki.resolve("output").toFile())
                        .start()
                        .waitFor()
                == 0;
    }

    /** By curl, which fails at once where etcdctl would retry. */
    private static boolean getsIn(String url, String client, String... options) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                "curl",
                "-sSfk",
                "--http1.1",
                "-m",
                "120",
                "--noproxy",
                "*",
                "--cert",
                client + ".crt",
                "--key",
                client + ".key",
                url + "/version"));
        command.addAll(List.of(options));
        return run(command);
    }

    private static String garboard(String... arguments) throws Exception {
        Etcdctl.Result result = Tool.GARBOARD.spawn(arguments);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private static String flag(String name, String file) {
        return "--" + name + "=" + pki.resolve(file);
    }

    private static String[] as(String client, String... command) {
        return Stream.concat(
                        Stream.of(command),
                        Stream.of(
                                flag("cacert", "cas.pem"), flag("cert", client + ".crt"), flag("key", client + ".key")))
                .toArray(String[]::new);
    }

    private ServerProcess launch(ServerKind kind, String name, String... more) throws IOException {
        return ServerProcess.launch(
                kind,
                List.of(url),
                Stream.concat(
                                Stream.of(
                                        flag("cert-file", name + ".crt"),
                                        flag("key-file", name + ".key"),
                                        flag("trusted-ca-file", "cas.pem")),
                                Stream.of(more))
                        .toArray(String[]::new));
    }

    static Stream<String> servers() {
        return SERVERS.stream().filter(name -> !REPEATS.contains(name));
    }

    @Tag("slow")
    @ParameterizedTest
    @FieldSource("REPEATS")
    void bothAlsoServeWith(String name) throws Exception {
        bothServeWith(name);
    }

    @ParameterizedTest
    @MethodSource("servers")
    void bothServeWith(String name) throws Exception {
        for (ServerKind kind : BOTH) {
            try (ServerProcess server = launch(kind, name)) {
                assertThat(new Etcdctl(url).insist(as(name, "put", "a", "b")).out())
                        .as(server.logTail())
                        .isEqualTo("OK\n");
                assertThat(getsIn(url, name, "--tls-max", "1.2"))
                        .as("%s on TLS 1.2", kind)
                        .isTrue();
                if (kind == ServerKind.ETCD) {
                    assertThat(garboard(as(
                                    name,
                                    "snapshot",
                                    "save",
                                    pki.resolve("saved").toString(),
                                    "--endpoints=" + url)))
                            .contains("Snapshot saved");
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"wrong-key", "swapped", "passphrase", "missing"})
    void neitherStartsWith(String name) throws Exception {
        for (ServerKind kind : BOTH) {
            try (ServerProcess server = ServerProcess.prepare(
                    kind,
                    "--listen-client-urls=" + url,
                    flag("cert-file", name + ".crt"),
                    flag("key-file", name + ".key"))) {
                server.startWithoutWaiting();
                assertThat(server.awaitEnd()).isOne();
                assertThat(server.log()).contains(pki.resolve(name).toString()).doesNotContain("Exception");
            }
        }
    }

    @Test
    void expiryAndABadReloadRaiseAlerts(@TempDir Path directory) throws Exception {
        assumeThat(Binaries.isInstalled("prometheus"))
                .as("prometheus is on the PATH")
                .isTrue();
        Path key = Files.copy(pki.resolve("plain.key"), directory.resolve("key"));
        try (ServerProcess server = launch(
                        ServerKind.GARBOARD_LMDB, "plain", "--key-file=" + key, "--client-cert-allowed-cn=cfssl,rsa");
                Prometheus prometheus = Prometheus.watching(directory, List.of(server))) {
            Files.copy(pki.resolve("ca.key"), key, StandardCopyOption.REPLACE_EXISTING);
            prometheus.awaitAlert("GarboardCertificateExpires");
            prometheus.awaitAlert("GarboardTlsReloadFailed");
            assertThat(getsIn(url, "rsa")).as("the old key still serves").isTrue();
            assertThat(getsIn(url, "plain")).as("a name that is not allowed").isFalse();
        }
    }

    @Test
    void theCommandLineVerifiesTheServerAsEtcdctlDoes() throws Exception {
        String socket = "unixs://" + pki.resolve("etcd_1:1");
        String wrongName = "https://localhost:" + port;
        String file = pki.resolve("saved").toString();
        try (ServerProcess server = ServerProcess.launch(
                ServerKind.GARBOARD_LMDB,
                List.of(url, socket),
                flag("cert-file", "plain.crt"),
                flag("key-file", "plain.key"))) {
            assertThat(new Etcdctl(socket).run(as("plain", "get", "a")).exitCode())
                    .as(server.logTail())
                    .isZero();
            assertThat(garboard(as("plain", "snapshot", "save", file, "--endpoints=" + socket)))
                    .contains("saved");
            assertThat(Tool.GARBOARD
                            .spawn(as("plain", "snapshot", "save", file, "--endpoints=" + wrongName))
                            .err())
                    .contains("not localhost");
            assertThat(garboard("snapshot", "save", file, "--endpoints=" + wrongName, "--insecure-skip-tls-verify"))
                    .contains("saved");
        }
    }

    @Test
    void generatedNamesAndExtensionsGetTheSameVerdict(@TempDir Path directory) throws Exception {
        long seed = Long.getLong("seed", 1);
        RandomCertificates certificates = new RandomCertificates(seed);
        Map<String, String> chains = new TreeMap<>();
        for (int i = 0; i < Integer.getInteger("chains", 40); i++) {
            chains.put("random" + i, certificates.chain("random" + i));
        }
        Path commands = Files.writeString(
                directory.resolve("commands"), "cd " + directory + "\n" + String.join("\n", chains.values()));
        assertThat(run(List.of("bash", SCRIPT, commands.toString())))
                .as(Files.readString(pki.resolve("output")))
                .isTrue();
        List<Set<String>> admitted = new ArrayList<>();
        for (ServerKind kind : BOTH) {
            try (ServerProcess server = launch(kind, "plain", "--trusted-ca-file=" + directory.resolve("cas.pem"))) {
                Set<String> names = new HashSet<>();
                for (String name : chains.keySet()) {
                    if (getsIn(url, directory.resolve(name).toString())) {
                        names.add(name);
                    }
                }
                assertThat(names).as(server.logTail()).hasSizeBetween(1, chains.size() - 1);
                admitted.add(names);
            }
        }
        SoftAssertions.assertSoftly(softly -> chains.forEach(
                (name, chain) -> softly.assertThat(admitted.get(1).contains(name))
                        .as("admitted as by etcd; replay with -Dtest=TlsDifferentialTest -Dseed=%s%n%s%n", seed, chain)
                        .isEqualTo(admitted.get(0).contains(name))));
    }

    @Test
    void theSameClientsAndPeersGetIn() throws Exception {
        String peer = "https://127.0.0.1:" + ServerProcess.somePort();
        SoftAssertions softly = new SoftAssertions();
        for (ServerKind kind : BOTH) {
            try (ServerProcess server = launch(
                    kind,
                    "plain",
                    flag("client-crl-file", "crl.der"),
                    "--listen-peer-urls=" + peer,
                    flag("peer-cert-file", "plain.crt"),
                    flag("peer-key-file", "plain.key"),
                    flag("peer-trusted-ca-file", "cas.pem"),
                    flag("peer-crl-file", "crl.der"),
                    "--cipher-suites=TLS_AES_128_GCM_SHA256,TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_RC4_128_SHA")) {
                for (String target : List.of(url, peer)) {
                    for (String client : Stream.of(SERVERS, CLIENTS, REFUSED)
                            .flatMap(List::stream)
                            .toList()) {
                        softly.assertThat(getsIn(target, client))
                                .as("%s at %s of %s", client, target, server.kind())
                                .isEqualTo(!REFUSED.contains(client));
                    }
                }
                softly.assertThat(
                                getsIn("https://etcd_1:" + port, "plain", "--resolve", "etcd_1:" + port + ":127.0.0.1"))
                        .as("an underscore in SNI at %s", kind)
                        .isTrue();
                // In docs/compatibility.md.
                String timeout = "--command-timeout=" + (kind.isGarboard() ? "60s" : "2s");
                softly.assertThat(new Etcdctl(url)
                                        .run(as("sha1", "get", "a", timeout))
                                        .exitCode()
                                == 0)
                        .as("SHA-1 at %s", kind)
                        .isEqualTo(kind.isGarboard());
            }
        }
        softly.assertAll();
    }
}

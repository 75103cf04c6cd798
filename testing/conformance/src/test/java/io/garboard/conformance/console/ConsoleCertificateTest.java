package io.garboard.conformance.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An administrator whose browser has a client certificate. */
@Tag("conformance")
class ConsoleCertificateTest {

    @TempDir
    private Path directory;

    @Test
    void bothRotationButtonsWork() throws Exception {
        assumeThat(Browser.isInstalled() && Binaries.isInstalled("pk12util")).isTrue();
        Certificates certificates = new Certificates(directory);
        certificates.sign("server");
        certificates.sign("root");
        Files.createDirectories(directory.resolve(".pki/nssdb"));
        run("certutil -N -d sql:.pki/nssdb --empty-password");
        run("certutil -A -d sql:.pki/nssdb -n ca -t C,, -i ca.crt");
        run("openssl pkcs12 -export -in root.crt -inkey root.key -out root.p12 -passout pass:test");
        run("pk12util -d sql:.pki/nssdb -i root.p12 -W test");
        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of(), "administrators: [root]");
        String console = "https://127.0.0.1:" + ServerProcess.somePort();

        try (ServerProcess server = ServerProcess.launch(
                        ServerKind.firstUnderTest(),
                        encryption.flag(),
                        "--console-listen-url=" + console,
                        "--cert-file=" + certificates.path("server.crt"),
                        "--key-file=" + certificates.path("server.key"),
                        "--trusted-ca-file=" + certificates.path("ca.crt"),
                        "--client-cert-auth");
                Browser browser = new Browser(console, directory)) {
            Etcdctl etcdctl = new Etcdctl(server.endpoint());
            Await.until(
                    Duration.ofMinutes(2),
                    server::logTail,
                    () -> etcdctl.run("put", "/registry/secrets/a/b", "c").exitCode() == 0);
            etcdctl.insist("user", "add", "root", "--no-password");
            assertThat(etcdctl.insist("auth", "enable").exitCode()).isZero();
            encryption.keyring(
                    "add-local-version", "--file", encryption.keyFile().toString());

            browser.open("actions");
            for (String action : List.of("Rotate the key encryption key", "Rotate the data key")) {
                assertThat(browser.perform(action)).contains("Done: ");
            }
            for (String method : List.of("RotateKek", "RotateDek")) {
                Await.until(
                        Duration.ofMinutes(2),
                        server::logTail,
                        () -> server.log()
                                .lines()
                                .anyMatch(line -> line.contains(method) && line.contains("\"user\":\"root\"")));
            }
        }
    }

    private void run(String command) throws Exception {
        Path log = directory.resolve("tool.log");
        Process process = new ProcessBuilder(command.split(" ", -1))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        assertThat(process.waitFor()).as(command + ": " + Files.readString(log)).isZero();
    }
}

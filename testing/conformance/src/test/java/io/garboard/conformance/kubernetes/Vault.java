package io.garboard.conformance.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Binaries;
import io.garboard.conformance.harness.Children;
import io.garboard.conformance.harness.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/** A real Vault in dev mode on loopback, set up with the manual's commands. */
final class Vault implements AutoCloseable {

    private final Path directory;
    private final String address = "127.0.0.1:" + ServerProcess.somePort();
    private final Process process;

    Vault(Path directory) throws IOException {
        this.directory = Files.createDirectory(directory);
        // Vault also takes the next port, for its cluster listener.
        ServerProcess.somePort();
        process = shell(
                        "exec vault server -dev-tls -dev-no-store-token -dev-root-token-id=test -dev-tls-cert-dir=$HOME -dev-listen-address="
                                + address)
                .redirectOutput(directory.resolve("log").toFile())
                .start();
        Children.add(process);
    }

    /** Returns the key service, which logs in with a ServiceAccount of this control plane. */
    String setUp(ControlPlane plane) throws Exception {
        Await.until(
                Duration.ofMinutes(2),
                () -> "Vault does not start",
                () -> Files.readString(directory.resolve("log")).contains("Root Token:"));
        Path root = Binaries.repositoryRoot();
        assertThat(run("sed -n 's/^#   //p' " + root.resolve("examples/encryption/vault-transit.yaml")
                        + " | sh -e | awk '$1 == \"token\" { print $2 }' | xargs vault token lookup"))
                .containsPattern("orphan +true");
        run("vault auth enable kubernetes; vault write auth/kubernetes/config " + plane.vaultAuthConfig());
        run("grep -A 1 '^vault write auth/kubernetes/role' " + root.resolve("docs/encryption-reference.md")
                + " | sh -e");
        plane.create("/api/v1/namespaces/default/serviceaccounts", "{\"metadata\": {\"name\": \"garboard\"}}");
        Path token = Files.writeString(
                directory.resolve("token"), plane.kubectl("create", "token", "garboard", "--audience=vault"));
        return "{provider: vault-transit, address: 'https://" + address
                + "', keyName: garboard, kubernetesRole: garboard, timeout: 30s, kubernetesTokenFile: " + token
                + ", caFile: " + directory.resolve("vault-ca.pem") + "}";
    }

    String run(String script) throws Exception {
        Process command = shell(script).start();
        String output = new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(command.waitFor()).as(output).isZero();
        return output;
    }

    private ProcessBuilder shell(String script) {
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", script).redirectErrorStream(true);
        builder.environment()
                .putAll(Map.of(
                        "HOME",
                        directory.toString(),
                        "VAULT_ADDR",
                        "https://" + address,
                        "VAULT_TOKEN",
                        "test",
                        "VAULT_CACERT",
                        directory.resolve("vault-ca.pem").toString()));
        return builder;
    }

    @Override
    public void close() {
        Children.remove(process.destroyForcibly().onExit().join());
    }
}

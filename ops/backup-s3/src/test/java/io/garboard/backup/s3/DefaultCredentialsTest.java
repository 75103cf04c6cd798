package io.garboard.backup.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.spi.backup.BackupStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DefaultCredentialsTest {

    /** System properties stand in for IRSA as the first source of the chain, and a credentials file for the node's role. */
    @Test
    void aSourceThatFailedOnceIsAskedAgain(@TempDir Path directory) throws Exception {
        Properties original = (Properties) System.getProperties().clone();
        List<String> signatures = new CopyOnWriteArrayList<>();
        System.setProperty("aws.disableEc2Metadata", "true");
        System.setProperty(
                "aws.sharedCredentialsFile",
                Files.writeString(
                                directory.resolve("node"),
                                "[node]\naws_access_key_id=node\naws_secret_access_key=test\n")
                        .toString());
        try (ScriptedServer server = new ScriptedServer(exchange -> {
                    signatures.add(exchange.header("Authorization").orElseThrow());
                    exchange.respond(204, "x", 0, "");
                });
                BackupStore store = server.openStore(directory, Map.of("credentialsFile", "", "profile", "node"))) {
            store.delete("a");
            System.setProperty("aws.accessKeyId", "pod");
            System.setProperty("aws.secretAccessKey", "test");
            store.delete("a");
            assertThat(signatures)
                    .map(signature -> signature.contains("Credential=pod/"))
                    .containsExactly(false, true);
        } finally {
            System.setProperties(original);
        }
    }

    @Test
    void aSingleSignOnProfileIsRefusedWithAWayOut(@TempDir Path directory) throws Exception {
        Properties original = (Properties) System.getProperties().clone();
        System.setProperty("aws.disableEc2Metadata", "true");
        String profile =
                "[profile work]\nsso_start_url=http://127.0.0.1\nsso_region=none\nsso_account_id=0\nsso_role_name=a\n";
        System.setProperty(
                "aws.configFile",
                Files.writeString(directory.resolve("config"), profile).toString());
        try (ScriptedServer server = new ScriptedServer(exchange -> exchange.respond(204, "x", 0, ""));
                BackupStore store = server.openStore(directory, Map.of("credentialsFile", "", "profile", "work"))) {
            assertThatThrownBy(() -> store.delete("a")).hasMessageContaining("aws configure export-credentials");
        } finally {
            System.setProperties(original);
        }
    }
}

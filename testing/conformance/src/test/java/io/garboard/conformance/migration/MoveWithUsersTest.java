package io.garboard.conformance.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An etcd that asks everybody who they are: proxies encrypt what is in it, and go over to its successor. */
@Tag("conformance")
class MoveWithUsersTest {

    private static final String ROOT = "root:correct horse";
    private static final String CLIENT = "apiserver:battery";
    private static final String KEY = "/registry/secrets/default/one";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path directory;

    private static String ask(ServerProcess server, String user, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(arguments));
        // The fields quote what is no text.
        command.addAll(List.of("--user=" + user, "--write-out=fields"));
        Etcdctl.Result result = new Etcdctl(server.endpoint()).insist(command.toArray(String[]::new));
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }

    private static void turnAuthenticationOn(ServerProcess etcd) throws Exception {
        Etcdctl etcdctl = new Etcdctl(etcd.endpoint());
        assertThat(etcdctl.run("user", "add", ROOT).err()).isEmpty();
        assertThat(etcdctl.run("user", "add", CLIENT).err()).isEmpty();
        for (String command : List.of(
                "role add root",
                "role add kubernetes",
                "role grant-permission kubernetes readwrite /registry/ --prefix",
                "role grant-permission kubernetes read /garboard/encryption",
                "user grant-role root root",
                "user grant-role apiserver kubernetes",
                "auth enable")) {
            Etcdctl.Result result = etcdctl.run(command.split(" "));
            assertThat(result.exitCode()).as(result.err()).isZero();
        }
    }

    @Test
    void proxiesHaveAUserOfTheirOwn() throws Exception {
        EncryptionFiles files = new EncryptionFiles(directory);
        files.configure(List.of("/registry/secrets/"));
        Path user = Files.writeString(directory.resolve("user"), ROOT + "\n");
        try (ServerProcess etcd = ServerProcess.launch(ServerKind.ETCD);
                ServerProcess next = Copies.prepare(ServerKind.firstUnderTest())) {
            turnAuthenticationOn(etcd);
            ask(etcd, CLIENT, "put", KEY, "in clear");
            String successor = "--successor=" + next.endpoint();
            String named = "--upstream-user-file=" + user;
            try (ServerProcess proxy =
                            ServerProcess.launchInFrontOf(etcd, "a", List.of(), files.flag(), named, successor);
                    ServerProcess notTold = ServerProcess.launchInFrontOf(etcd, "b", List.of(), files.flag(), named)) {
                Await.until(
                        Duration.ofMinutes(3),
                        () -> "what was there is not encrypted: " + proxy.logTail(),
                        () -> !ask(etcd, ROOT, "get", KEY).contains("in clear"));
                assertThat(ask(proxy, CLIENT, "get", KEY)).contains("in clear");
                // It forgets all tokens.
                etcd.stop();
                etcd.start();
                Copies.make(etcd, next, directory, "--user", ROOT);
                String told = Tool.GARBOARD.output(
                        "migrate", "--from", etcd.endpoint(), "--to", next.endpoint(), "--switch", "--user", ROOT);
                assertThat(told).contains("takes no writes any more");
                Await.until(
                        Duration.ofMinutes(3),
                        notTold::logTail,
                        () -> notTold.log().contains("is fenced by a migration"));
                etcd.stop();
                ask(proxy, CLIENT, "put", KEY + "-more", "written later");
                assertThat(ask(proxy, CLIENT, "get", "--prefix", KEY)).contains("in clear", "written later");
                assertThat(ask(next, ROOT, "get", "--prefix", KEY)).doesNotContain("in clear", "written later");
                assertThat(proxy.log()).doesNotContain("correct horse");
            }
        }
    }
}

package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.encryption.Secrets;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.PeerLinks;
import io.garboard.conformance.harness.Release;
import io.garboard.conformance.harness.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Failover between real processes: with encryption and authentication, and beside members of the last release. */
@Tag("conformance")
class LeadershipMoveTest {

    /** On a busy machine an election timeout can come first, and is then the logged reason. */
    private static final int ROUNDS_MAX = 5;

    private static final String CHEAP_LOGIN = "--bcrypt-cost=4";
    private static final String ROOT = "--user=root:password";
    private static final Pattern OWN_ID_AS_LEADER = Pattern.compile("\"member_id\":(\\d+),.*\"leader\":\\1,");

    @TempDir
    private Path directory;

    @Test
    void aKilledLeaderIsNoticedByItsConnection() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.launch(Clusters.mixed(3), encryption(), CHEAP_LOGIN)) {
            enableAuth(cluster);
            for (int round = 0; round < ROUNDS_MAX && !hasMoved(cluster, "leader_exited"); round++) {
                ServerProcess leader = leader(cluster);
                leader.kill();
                putSecret(cluster.running().get(0));
                leader.start();
            }
            assertMovedWithTheSecret(cluster, "leader_exited");
        }
    }

    @Test
    void aFollowerThatIsCutFromTheLeaderWritesAgain() throws Exception {
        try (PeerLinks links = new PeerLinks();
                ClusterProcesses cluster =
                        ClusterProcesses.launch(links, Clusters.mixed(3), encryption(), CHEAP_LOGIN)) {
            enableAuth(cluster);
            // At least once: a member that connects late at startup can cause the same move.
            int round = 0;
            do {
                ServerProcess leader = leader(cluster);
                ServerProcess cut = cluster.member(leader == cluster.member(1) ? 2 : 1);
                links.stall(leader.name(), cut.name());
                putSecret(cut);
                links.healAll();
            } while (++round < ROUNDS_MAX && !hasMoved(cluster, "broken_link"));
            assertMovedWithTheSecret(cluster, "broken_link");
        }
    }

    /** In the gate, {@link ChaosTest} has these faults, and {@code UpgradeTest} mixed releases. */
    @Test
    @Tag("slow")
    void aClusterWithOneUpgradedMemberLosesNoWrite() throws Exception {
        failOverInMidUpgrade(1);
    }

    @Test
    @Tag("slow")
    void aClusterWithTwoUpgradedMembersLosesNoWrite() throws Exception {
        failOverInMidUpgrade(2);
    }

    private static void failOverInMidUpgrade(int upgraded) throws Exception {
        Path jar = Release.latest().serverJar();
        Set<String> old = upgraded == 1 ? Set.of("m2", "m3") : Set.of("m3");
        try (ChaosRun run = new ChaosRun(
                upgraded, Clusters.mixed(3), member -> member.release(old.contains(member.name()) ? jar : null))) {
            run.run(Stream.of(Fault.LEADER_KILLED, Fault.LINK_SEVERED, Fault.LEADER_PAUSED, Fault.LEADER_ISOLATED)
                    .map(List::of)
                    .toList());
        }
    }

    private String encryption() throws Exception {
        EncryptionFiles keys = new EncryptionFiles(directory);
        keys.configure(List.of("secrets/"));
        return keys.flag();
    }

    private static void enableAuth(ClusterProcesses cluster) throws Exception {
        // A repeated step can fail because its first attempt went through, so only the outcome is checked.
        Etcdctl etcdctl = cluster.etcdctl();
        etcdctl.insist("user", "add", "root:password");
        etcdctl.insist("user", "grant-role", "root", "root");
        etcdctl.insist("auth", "enable");
        assertThat(etcdctl.insist(ROOT, "auth", "status").out()).contains("Authentication Status: true");
    }

    /** {@link ClusterProcesses#leader} sends no credentials. */
    private static ServerProcess leader(ClusterProcesses cluster) {
        List<ServerProcess> leaders = new ArrayList<>();
        Await.until(Duration.ofMinutes(3), cluster::logTails, () -> {
            cluster.running().stream().filter(LeadershipMoveTest::leads).forEach(leaders::add);
            return !leaders.isEmpty();
        });
        return leaders.get(0);
    }

    private static boolean leads(ServerProcess member) {
        String status = Insist.on(() -> new Etcdctl(member.endpoint()).run(ROOT, "endpoint", "status", "-w", "json"))
                .out();
        return OWN_ID_AS_LEADER.matcher(status).find();
    }

    private static void putSecret(ServerProcess member) throws Exception {
        Etcdctl.Result put = new Etcdctl(member.endpoint()).insist(ROOT, "put", "secrets/a", Secrets.NEEDLE);
        assertThat(put.exitCode()).as("%s%s", put.err(), member.logTail()).isZero();
    }

    private static boolean hasMoved(ClusterProcesses cluster, String reason) {
        return cluster.members().stream()
                .anyMatch(member -> member.log().contains("leadership moves: reason=" + reason));
    }

    private static void assertMovedWithTheSecret(ClusterProcesses cluster, String reason) throws Exception {
        assertThat(hasMoved(cluster, reason))
                .as("a move for %s in%n%s", reason, cluster.logTails())
                .isTrue();
        for (ServerProcess member : cluster.members()) {
            assertThat(new Etcdctl(member.endpoint())
                            .insist(ROOT, "get", "secrets/a")
                            .out())
                    .contains(Secrets.NEEDLE);
            assertThat(Secrets.filesWithNeedle(member.dataDirectory())).isEmpty();
        }
    }
}

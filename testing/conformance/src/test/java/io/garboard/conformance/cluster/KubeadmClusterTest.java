package io.garboard.conformance.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import io.garboard.etcd.rpc.StatusRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three members with the flags and the membership calls of kubeadm, without kubelets. */
@Tag("conformance")
class KubeadmClusterTest extends SelfManagedMembers {

    private static final String SECRET = "correct-horse-battery";

    @BeforeEach
    void prepareNodes() throws Exception {
        usePeerTls();
        prepare(ServerKind.ETCD, ServerKind.ETCD, ServerKind.ETCD);
    }

    /** As after kubeadm upgrade, with a list of the node alone. */
    @Override
    void start(ServerProcess member) throws IOException {
        start(member, name(member) + "=" + peerUrl(member), "new");
    }

    private void start(ServerProcess member, String list, String state) throws IOException {
        List<String> all = new ArrayList<>(flags);
        all.addAll(ownFlags.getOrDefault(member, List.of()));
        all.addAll(List.of(
                "--name=" + name(member),
                "--listen-metrics-urls=" + metrics.get(member).endpoint(),
                "--listen-peer-urls=" + peerUrl(member),
                "--initial-advertise-peer-urls=" + peerUrl(member),
                "--experimental-initial-corrupt-check=true",
                "--initial-cluster=" + list,
                "--initial-cluster-state=" + state));
        member.startWithoutWaiting(all.toArray(String[]::new));
    }

    private void init() throws Exception {
        start(members.get(0));
        members.get(0).awaitReady();
        join(members.get(1), members.subList(0, 2));
        join(members.get(2), members);
    }

    private void join(ServerProcess member, List<ServerProcess> cluster) throws Exception {
        String[] added = {""};
        Await.until(PATIENCE, () -> added[0] + logs(), () -> {
            added[0] = ctl(members.get(0), "member add " + name(member) + " --learner --peer-urls=" + peerUrl(member))
                    .err();
            return idOf(member) != null;
        });
        String id = idOf(member);
        start(
                member,
                cluster.stream().map(each -> name(each) + "=" + peerUrl(each)).collect(Collectors.joining(",")),
                "existing");
        awaitMember(member, ", started, ");
        assertThat(lineOf(member))
                .as("the promotion is kubeadm's")
                .startsWith(id)
                .endsWith("true");
        Await.until(PATIENCE, this::logs, () -> {
            ctl(members.get(0), "member promote " + id);
            return lineOf(member).endsWith("false");
        });
        member.awaitReady();
    }

    private String lineOf(ServerProcess member) throws Exception {
        ServerProcess other = members.stream()
                .filter(each -> each != member && each.isRunning())
                .findFirst()
                .orElseThrow();
        return ctl(other, "member list")
                .out()
                .lines()
                .filter(line -> line.contains(peerUrl(member) + ","))
                .findFirst()
                .orElse("");
    }

    private String idOf(ServerProcess member) throws Exception {
        String line = lineOf(member);
        return line.isEmpty() ? null : line.split(",", -1)[0];
    }

    private void awaitMember(ServerProcess member, String text) {
        Await.until(PATIENCE, this::logs, () -> lineOf(member).contains(text));
    }

    private void changeImage(ServerProcess member, ServerKind kind) throws IOException {
        if (member.isRunning()) {
            member.stop();
        }
        member.become(kind);
        start(member);
    }

    private void loseDisk(ServerProcess member) throws IOException {
        member.kill();
        member.deleteData();
    }

    /** The steps of docs/kubeadm.md. {@code testing/kubelet/kubeadm-cluster} runs its commands. */
    @Test
    void aClusterMovesInRepairsItselfAndGoesBackToEtcd() throws Exception {
        List<String> etcdFlags = List.copyOf(flags);
        changeImagesUnderLoad();
        ServerProcess first = members.get(0);
        ctl(first, "del --prefix k");
        ctl(first, "put k " + SECRET);

        EncryptionFiles encryption = new EncryptionFiles(directory);
        encryption.configure(List.of("k"));
        flags.add(encryption.flag());
        useOurSettings();
        // As kubeadm upgrade does.
        for (ServerProcess member : members) {
            member.stop();
            start(member);
            member.awaitReady();
        }
        awaitVoters(3);

        loseDisk(first);
        start(first);
        awaitVoters(3);
        assertThat(keys(first)).containsExactly("k");

        resetAndJoin(members.get(2));
        goBackInTime();

        Path saved = directory.resolve("saved.db");
        Path plain = directory.resolve("plain.db");
        ctl(first, "snapshot save " + saved);
        assertThat(Files.readString(saved, ISO_8859_1)).doesNotContain(SECRET);
        Tool.GARBOARD.output("snapshot", "decrypt", saved.toString(), plain.toString(), encryption.flag());
        flags.retainAll(etcdFlags);
        members.forEach(ServerProcess::kill);
        for (ServerProcess member : members) {
            member.deleteData();
            Tool.ETCDUTL.output(
                    "snapshot",
                    "restore",
                    plain.toString(),
                    "--data-dir=" + member.dataDirectory(),
                    "--name=" + name(member),
                    "--initial-advertise-peer-urls=" + peerUrl(member),
                    "--initial-cluster=" + list());
            changeImage(member, ServerKind.ETCD);
        }
        members.forEach(ServerProcess::awaitReady);
        assertThat(ctl(first, "get --prefix k --print-value-only").out()).isEqualTo(SECRET + "\n");
    }

    private void useOurSettings() throws IOException {
        useBackups();
        flags.addAll(List.of(
                "--self-managed", "--external-membership", "--cluster-file=" + directory.resolve("cluster.yaml")));
    }

    /** kubeadm reset removes the member, and its kubelet restarts it once more. */
    private void resetAndJoin(ServerProcess member) throws Exception {
        Await.until(
                PATIENCE,
                this::logs,
                () -> idOf(member) == null
                        || ctl(members.get(0), "member remove " + idOf(member)).exitCode() == 0);
        assertThat(member.awaitEnd()).isEqualTo(75);
        start(member, list(), "existing");
        awaitReadyz(member, "the cluster has no member at this peer URL");
        loseDisk(member);
        join(member, members);
    }

    private void goBackInTime() throws Exception {
        long revision;
        try (EtcdClient client = members.get(0).connect()) {
            revision = client.maintenance()
                    .status(StatusRequest.getDefaultInstance())
                    .getHeader()
                    .getRevision();
        }
        awaitBackup();
        ctl(members.get(0), "put k-mistake 1");
        decide("restore: {id: back, to-revision: " + revision + "}");
        Set<ServerProcess> restarted = new HashSet<>();
        Await.until(PATIENCE, this::logs, () -> {
            for (ServerProcess member : members) {
                if (!member.isRunning()) {
                    start(member);
                    restarted.add(member);
                }
            }
            return restarted.size() == members.size();
        });
        awaitVoters(3);
        Files.delete(clusterFile);
        assertThat(keys(members.get(2))).containsExactly("k");
    }

    /** The members know each other, so the file has no list. */
    private void decide(String setting) throws IOException {
        Path written = Files.writeString(directory.resolve("cluster.tmp"), setting);
        clusterFile = Files.move(written, directory.resolve("cluster.yaml"), StandardCopyOption.ATOMIC_MOVE);
    }

    private void changeImagesUnderLoad() throws Exception {
        flags.add("--backend-batch-interval=1h");
        init();
        String before = ctl(members.get(0), "member list").out();
        ServerProcess first = members.get(0);
        try (ClusterUnderLoad load = new ClusterUnderLoad(members, this::logs, new SplittableRandom(1))) {
            load.awaitWrites("on etcd");
            changeImage(first, ServerKind.GARBOARD_LMDB);
            assertThat(awaitReadyz(first, "waits for")).contains("m2", "m3");
            load.awaitWrites("while the first waits");
            changeImage(first, ServerKind.ETCD);
            first.awaitReady();
            changeImage(first, ServerKind.GARBOARD_LMDB);
            load.awaitWrites("while it waits again");

            flags.remove("--backend-batch-interval=1h");
            members.get(1).kill();
            members.get(2).kill();
            changeImage(members.get(1), ServerKind.GARBOARD_SQLITE);
            changeImage(members.get(2), ServerKind.GARBOARD_LMDB);
            members.forEach(ServerProcess::awaitReady);
            load.awaitWrites("on Garboard");
            load.finish();
        }
        assertThat(logs()).containsOnlyOnce("imported etcd's data");
        Await.until(PATIENCE, this::logs, () -> ctl(first, "member list").out().equals(before));
        assertThat(members)
                .allMatch(member -> Files.exists(member.dataDirectory().resolve("etcd-before-import/snap/db")));
        changeImage(members.get(2), ServerKind.ETCD);
        assertThat(members.get(2).awaitEnd()).as("etcd on Garboard's files").isPositive();
        members.get(2).become(ServerKind.GARBOARD_LMDB);
        start(members.get(2));
        members.get(2).awaitReady();
    }

    @Test
    void anEmptiedMemberServesNothingOfItsOwn() throws Exception {
        members.forEach(member -> member.become(ServerKind.GARBOARD_LMDB));
        init();
        ServerProcess first = members.get(0);
        ctl(first, "put k 1");
        loseDisk(first);
        start(first);
        assertThat(first.awaitEnd()).isEqualTo(4);

        // The others call only after it has taken a write.
        first.deleteData();
        members.subList(1, 3).forEach(ServerProcess::pause);
        start(first);
        first.awaitReady();
        ctl(first, "put k-stray 1");
        members.subList(1, 3).forEach(ServerProcess::unpause);
        assertThat(first.awaitEnd()).isEqualTo(4);
        start(first);
        assertThat(first.awaitEnd()).isEqualTo(4);
        assertThat(first.logTail()).contains("an earlier run recorded", "--force-new-cluster");

        ownFlags.put(first, List.of("--force-new-cluster"));
        int logged = first.log().length();
        start(first);
        first.awaitReady();
        Await.until(PATIENCE, this::logs, () -> first.log().substring(logged).contains("is turned away"));
        assertThat(keys(first)).containsExactly("k-stray");
    }

    /** {@code ExternalMembershipTest} covers this in the gate. */
    @Test
    @Tag("slow")
    void afterAllDisksAreLostTheMembersWaitForAClusterFile() throws Exception {
        members.forEach(member -> member.become(ServerKind.GARBOARD_LMDB));
        useOurSettings();
        init();
        ctl(members.get(0), "put k 1");
        awaitBackup();
        members.forEach(ServerProcess::kill);
        for (ServerProcess member : members) {
            member.deleteData();
            start(member);
        }
        members.forEach(member -> awaitReadyz(member, "list every remaining member"));
        configure("");
        awaitVoters(3);
        assertThat(keys(members.get(2))).containsExactly("k");
    }
}

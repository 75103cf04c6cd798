package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.Directories;
import io.garboard.conformance.harness.EncryptionFiles;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Prometheus;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.conformance.harness.Tool;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What docs/witness.md promises, for two self-managed members with peer TLS and encrypted backups. */
@Tag("conformance")
class WitnessTest extends SelfManagedMembers {

    @Test
    void aPairSurvivesWhatTheManualSays() throws Exception {
        usePeerTls();
        Path store = useBackups();
        Files.writeString(
                directory.resolve("backup.yaml"),
                "keyService: {provider: local, keyFile: " + new EncryptionFiles(directory).keyFile() + "}\n",
                StandardOpenOption.APPEND);
        flags.add("--witness");
        prepare(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE);
        ServerProcess one = members.get(0);
        ServerProcess two = members.get(1);
        configure("");
        start(one);
        start(two);
        awaitRedundancy();

        for (ServerProcess stopping : List.of(one, two, one)) {
            stopping.stop();
            putOnce(stopping == one ? two : one, "k1");
            start(stopping);
            awaitRedundancy();
        }

        Path away = Files.move(store, directory.resolve("away"));
        awaitStatus(one, "witness_unusable", "tolerates no failure");
        putOnce(one, "k2");
        two.kill();
        awaitStatus(one, "bring it back first, which loses nothing");
        Files.move(away, store);
        putOnce(one, "k2");
        start(two);
        awaitRedundancy();

        theStaleMemberWaits(one, two);

        two.kill();
        two.deleteData();
        Directories.delete(wal(two));
        start(two);
        awaitRedundancy();
        assertThat(keys(two)).containsExactly("k1", "k2", "k3");

        theStaleMemberIsTheWayOut(one, two);
    }

    @Test
    void aRestoreFencesALostMemberButNotAPairThatRuns() throws Exception {
        useBackups();
        String backups = flags.get(0);
        flags.add("--witness");
        prepare(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_LMDB);
        ServerProcess one = members.get(0);
        ServerProcess two = members.get(1);
        start(one);
        start(two);
        awaitRedundancy();
        putOnce(one, "k1");
        awaitBackup();

        try (ServerProcess drill = ServerProcess.prepare(ServerKind.GARBOARD_LMDB, backups, "--witness");
                ServerProcess successor = ServerProcess.prepare(ServerKind.GARBOARD_LMDB, backups, "--witness")) {
            restore(backups, drill);
            restore(backups, successor);
            drill.start();
            awaitLog(drill, "no member from before the restore");
            drill.kill();
            Await.until(PATIENCE, this::logs, () -> logs().contains("record 3 lets either member go on alone"));
            two.kill();
            putOnce(one, "k2");
            one.kill();

            successor.start();
            awaitLog(successor, "no member from before the restore");
            start(one);
            awaitStatus(one, "a restored cluster uses the store", "no_quorum");
        }
    }

    @Test
    void theSurvivorOutlivesASuccessorAtANewAddress() throws Exception {
        usePeerTls();
        useBackups();
        flags.add("--witness");
        prepare(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_LMDB);
        ServerProcess survivor = members.get(0);
        ServerProcess lost = members.get(1);
        configure("");
        start(survivor);
        start(lost);
        awaitRedundancy();
        lost.kill();
        Directories.delete(wal(lost));
        putOnce(survivor, "k1");

        prepare(ServerKind.GARBOARD_LMDB);
        members.remove(1).close();
        ServerProcess successor = members.get(1);
        configure("");
        start(successor);
        awaitLog(survivor, "the learner has caught up");
        awaitReadyz(successor, "[+]self_managed ok");
        successor.kill();
        putOnce(survivor, "k2");

        start(successor);
        awaitRedundancy();
        assertThat(keys(successor)).containsExactly("k1", "k2");
    }

    private static void restore(String backups, ServerProcess into) throws Exception {
        Tool.GARBOARD.output(
                "backup",
                "restore",
                backups,
                "--name=" + into.name(),
                "--initial-advertise-peer-urls=" + into.peerUrl(),
                "--initial-cluster=" + into.name() + "=" + into.peerUrl(),
                "--data-dir=" + into.dataDirectory());
    }

    private void theStaleMemberWaits(ServerProcess alone, ServerProcess stale) throws Exception {
        try (Prometheus prometheus = Prometheus.watching(directory, List.copyOf(metrics.values()))) {
            stale.kill();
            putOnce(alone, "k3");
            awaitStatus(alone, "this member runs alone, until m2 has caught up");
            prometheus.awaitAlert("GarboardRunsAlone");
        }
        alone.kill();
        start(stale);
        awaitStatus(stale, "m2 waits for m1, which has gone on alone", "NEW-ID");
        stale.kill();
        start(alone);
        assertThat(keys(alone)).contains("k3");
        start(stale);
        awaitRedundancy();
    }

    /** The member that was alone then returns while it reaches only the store, and must not serve the old cluster. */
    private void theStaleMemberIsTheWayOut(ServerProcess alone, ServerProcess stale) throws Exception {
        stale.kill();
        putOnce(alone, "k4");
        alone.kill();
        configure("continue-from: {id: a, member: m2}");
        Await.until(PATIENCE, this::logs, () -> {
            if (!stale.isRunning()) {
                start(stale);
            }
            return stale.log().contains("can no longer go on alone");
        });
        assertThat(keys(stale)).containsExactly("k1", "k2", "k3");
        stale.kill();
        configure("");
        start(alone);
        awaitStatus(alone, "a new cluster was forced without this member", "no_quorum");
    }

    private void awaitRedundancy() throws Exception {
        awaitVoters(2);
        awaitStatus(members.get(0), "tolerates 1 failure", "ready: either member may go on alone");
    }

    private static void putOnce(ServerProcess member, String key) throws Exception {
        Etcdctl.Result put = new Etcdctl(member.endpoint()).run("put", key, "v", "--command-timeout=1m");
        assertThat(put.exitCode()).as(put.err() + member.logTail()).isZero();
    }

    private void awaitStatus(ServerProcess member, String... texts) {
        String[] last = {""};
        Await.until(PATIENCE, () -> last[0] + logs(), () -> {
            last[0] = Tool.GARBOARD
                    .run("status", "--endpoints", member.endpoint())
                    .out()
                    .replaceAll("\\s+", " ");
            return List.of(texts).stream().allMatch(last[0]::contains);
        });
    }
}

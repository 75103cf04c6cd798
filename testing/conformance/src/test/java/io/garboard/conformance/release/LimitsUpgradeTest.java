package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ProcessLimits;
import io.garboard.conformance.harness.Release;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.HashKVRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.TxnRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Stores that are at a limit when they are upgraded. */
@Tag("conformance")
class LimitsUpgradeTest {

    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String RUNAWAY = "/registry/configmaps/runaway/";
    private static final String NO_SPACE = "database space exceeded";

    private int names;

    @Test
    void aRunawayStaysRefusedAndMixedReleasesAgree() throws Exception {
        Path jar = Release.FOURTH.serverJar();
        List<ServerKind> kinds = List.of(ServerKind.GARBOARD_LMDB, ServerKind.GARBOARD_SQLITE);
        try (ClusterProcesses cluster =
                ClusterProcesses.launch(kinds, member -> member.release(jar), "--quota-backend-bytes=" + (2 << 20))) {
            // Without an agreed format, puts are refused and no alarm is raised.
            Await.eagerly(
                    PATIENCE,
                    cluster::logTails,
                    () -> isRefused(cluster.member(1))
                            && cluster.etcdctl().insist("alarm", "list").out().contains("NOSPACE"));
            Await.eagerly(PATIENCE, cluster::logTails, () -> isRefused(cluster.member(1)));

            upgrade(cluster.member(2));
            for (int round = 0; round < 3; round++) {
                for (ServerProcess member : cluster.members()) {
                    assertThat(new Etcdctl(member.endpoint())
                                    .insist("put", "/registry/pods/shop/" + ++names, "v")
                                    .out())
                            .isEqualTo("OK\n");
                    assertThat(isRefused(member)).as(cluster::logTails).isTrue();
                }
            }
            assertThat(hashes(cluster)).hasSize(1);

            upgrade(cluster.member(1));
            Await.until(PATIENCE, cluster::logTails, () -> !cluster.etcdctl()
                    .insist("put", "/registry/configmaps/shop/a", "v")
                    .err()
                    .contains(NO_SPACE));
            Await.eagerly(PATIENCE, cluster::logTails, () -> isRefused(cluster.member(1)));
            assertThat(cluster.etcdctl()
                            .insist("put", "/registry/configmaps/shop/b", "v")
                            .out())
                    .isEqualTo("OK\n");
            assertThat(hashes(cluster)).hasSize(1);
        }
    }

    @Test
    @Tag("slow")
    void aMemberOf256MiBWith130000KeysGoesOn() throws Exception {
        try (ServerProcess server =
                ServerProcess.launch(ServerKind.firstUnderTest(), new ProcessLimits(72, 92, 0), List.of())) {
            server.stop();
            server.deleteData();
            server.release(Release.THIRD.serverJar());
            server.start();
            createPods(server, 130_000);

            upgrade(server);

            createPods(server, 2_000);
            assertThat(new Etcdctl(server.endpoint())
                            .insist("lease", "grant", "3600")
                            .out())
                    .contains("granted");
        }
    }

    private void createPods(ServerProcess server, int count) {
        try (EtcdClient client = server.connect()) {
            for (int done = 0; done < count; done += 100) {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                for (int i = 0; i < 100; i++) {
                    String key = "/registry/pods/team-%02d/%040d".formatted(i, ++names);
                    txn.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8(key));
                }
                Insist.on(() -> client.kv().txn(txn.build()));
            }
        }
    }

    private static void upgrade(ServerProcess member) throws Exception {
        member.stop();
        member.release(null);
        member.start();
    }

    private boolean isRefused(ServerProcess member) throws Exception {
        return new Etcdctl(member.endpoint())
                .insist("put", RUNAWAY + ++names, "x".repeat(30_000))
                .err()
                .contains(NO_SPACE);
    }

    private static Set<Integer> hashes(ClusterProcesses cluster) {
        Set<Integer> hashes = new HashSet<>();
        for (ServerProcess member : cluster.members()) {
            try (EtcdClient client = member.connect()) {
                // A linearizable read lets the member catch up.
                Insist.on(() -> client.kv()
                        .range(RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("x"))
                                .build()));
                hashes.add(client.maintenance()
                        .hashKV(HashKVRequest.getDefaultInstance())
                        .getHash());
            }
        }
        return hashes;
    }
}

package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.ClusterProcesses;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.MemberListRequest;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A founder starts again with an empty disk and its first flags, beside a member that missed the last write. The two are a
 * majority; if they took themselves for a new cluster, a write that was answered would be gone.
 */
@Tag("conformance")
class LostDiskTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Test
    void initialMemberThatLostItsDiskDoesNotVoteAgain() throws Exception {
        try (ClusterProcesses cluster = ClusterProcesses.launch(Clusters.mixed(3))) {
            ServerProcess lagging = cluster.followers().get(0);
            Await.until(TIMEOUT, cluster::logTails, () -> knowsThatAllHaveStarted(lagging));
            lagging.kill();
            assertThat(cluster.etcdctl().insist("put", "answered", "1").exitCode())
                    .isZero();
            ServerProcess whole = cluster.leader();
            ServerProcess lost = cluster.followers().get(0);
            whole.kill();
            lost.kill();
            lost.deleteData();

            int logLength = lost.log().length();
            lost.startWithoutWaiting();
            Await.eagerly(TIMEOUT, lost::logTail, () -> lost.log().indexOf("waiting (no_answer)", logLength) > 0);
            lagging.startWithoutWaiting();
            assertThat(lost.awaitEnd()).as(lost.logTail()).isEqualTo(1);
            assertThat(lost.log()).contains("has already been bootstrapped").contains("etcdctl member remove");

            // Nobody is there to tell it again.
            lagging.kill();
            lost.startWithoutWaiting();
            assertThat(lost.awaitEnd()).as(lost.logTail()).isEqualTo(4);
            assertThat(lost.logTail()).contains("an earlier run recorded");

            lagging.startWithoutWaiting();
            whole.start();
            lagging.awaitReady();
            assertThat(new Etcdctl(lagging.endpoint())
                            .insist("get", "answered", "--print-value-only")
                            .out())
                    .isEqualTo("1\n");
        }
    }

    /** As it has applied it itself. */
    private static boolean knowsThatAllHaveStarted(ServerProcess member) {
        MemberListRequest own =
                MemberListRequest.newBuilder().setLinearizable(false).build();
        try (EtcdClient client = member.connect()) {
            return Insist.on(() -> client.cluster().memberList(own)).getMembersList().stream()
                    .noneMatch(listed -> listed.getName().isEmpty());
        }
    }
}

package io.garboard.conformance.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Etcdctl;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ProcessLimits;
import io.garboard.conformance.harness.Release;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.TxnRequest;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Stores that are at a limit when they are upgraded. */
@Tag("conformance")
class LimitsUpgradeTest {

    private int names;

    @Test
    @Tag("slow")
    void aMemberOf256MiBWith130000KeysGoesOn() throws Exception {
        try (ServerProcess server =
                ServerProcess.launch(ServerKind.firstUnderTest(), new ProcessLimits(72, 56, 0), List.of())) {
            server.stop();
            server.deleteData();
            server.release(Release.latest().serverJar());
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
}

package io.garboard.conformance.limits;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.etcdctl.Certificates;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ProcessLimits;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.TxnRequest;
import io.grpc.ConnectivityState;
import io.grpc.StatusRuntimeException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** kube-apiserver keeps a connection to each member for each version of each resource. */
@Tag("conformance")
class IdleConnectionsTest {

    private static final int CONNECTIONS = 1_000;
    private static final RangeRequest GET =
            RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build();

    @TempDir
    private Path directory;

    @Test
    void theHeapOf256MiBHoldsAThousandWithMutualTls() throws Exception {
        Certificates certificates = new Certificates(directory);
        certificates.sign("any");
        int port = ServerProcess.somePort();
        List<EtcdClient> clients = new ArrayList<>();
        try (ServerProcess server = ServerProcess.launch(
                ServerKind.firstUnderTest(),
                new ProcessLimits(72, 56, 0),
                List.of("https://127.0.0.1:" + port),
                "--cert-file=" + certificates.path("any.crt"),
                "--key-file=" + certificates.path("any.key"),
                "--trusted-ca-file=" + certificates.path("ca.crt"))) {
            for (int i = 0; i < CONNECTIONS; i++) {
                EtcdClient client = EtcdClient.overTls(port, certificates, "any");
                clients.add(client);
                Insist.on(() -> client.kv().range(GET));
            }

            assertThat(clients).allMatch(client -> client.channel().getState(false) == ConnectivityState.READY);
            assertThat(server.log()).doesNotContain("refused a connection");

            // Without these connections it takes 150,000.
            assertThat(fillEvenly(clients.get(0))).isBetween(70_000, 90_000);
            assertThat(clients)
                    .allMatch(client -> Insist.on(() -> client.kv().range(GET)).hasHeader());
            try (EtcdClient operator = server.connect()) {
                assertThat(Insist.on(() -> operator.kv().put(put(0))).hasHeader())
                        .isTrue();
            }
        } finally {
            clients.forEach(EtcdClient::close);
        }
    }

    /** Eight resources grow alike, so that none is an offender. Returns how many keys were admitted. */
    private static int fillEvenly(EtcdClient client) {
        for (int keys = 0; ; keys += 120) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = 0; i < 120; i++) {
                txn.addSuccessBuilder().setRequestPut(put(keys + i));
            }
            try {
                client.kv().txn(txn.build());
            } catch (StatusRuntimeException e) {
                if (!Insist.isPassing(e)) {
                    assertThat(e).hasMessageContaining("database space exceeded");
                    return keys;
                }
            }
        }
    }

    private static PutRequest put(int number) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("/registry/kind%d/team/%059d".formatted(number % 8, number)))
                .build();
    }
}

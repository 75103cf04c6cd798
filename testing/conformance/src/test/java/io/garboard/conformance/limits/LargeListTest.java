package io.garboard.conformance.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.ProcessLimits;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** With the memory of the smallest container. */
@Tag("conformance")
class LargeListTest {

    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);
    private static final ByteString VALUE = ByteString.copyFrom(new byte[100_000]);

    @ParameterizedTest
    @EnumSource(names = {"GARBOARD_LMDB", "GARBOARD_SQLITE"})
    void aListBeyondDirectMemoryIsRefusedAndLeavesNothingBehind(ServerKind kind) throws Exception {
        try (ServerProcess server = ServerProcess.launch(kind, new ProcessLimits(56, 60, 0), List.of());
                EtcdClient client = server.connect()) {
            for (int i = 0; i < 700; i++) {
                PutRequest put = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k" + i))
                        .setValue(VALUE)
                        .build();
                Insist.on(() -> client.kv().put(put));
            }
            RangeRequest.Builder list = RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL);
            for (int round = 0; round < 3; round++) {
                assertThatThrownBy(() -> client.kv().range(list.setLimit(0).build()))
                        .hasMessageContainingAll("RESOURCE_EXHAUSTED", "read less at a time");
                assertThat(client.kv().range(list.setLimit(350).build()).getKvsCount())
                        .isEqualTo(350);
            }
        }
    }
}

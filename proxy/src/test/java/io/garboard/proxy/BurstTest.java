package io.garboard.proxy;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.garboard.core.member.Eventually;
import io.garboard.etcd.rpc.KVGrpc.KVFutureStub;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.PutResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

final class BurstTest {

    private static PutRequest put(int valueBytes) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
    }

    /** The limits are those of a 256 MiB container, which hold seven of these puts. */
    @Test
    void largePutsWaitWhileASmallOnePasses() throws Exception {
        ConnectionLimits limits = new ConnectionLimits(1_000, 20_000, 3_800_000, 15_000_000);
        BlockingQueue<Runnable> answers = new LinkedBlockingQueue<>();
        try (RunningProxy proxy = new RunningProxy(config -> config.connections(limits))) {
            KVFutureStub client = proxy.client(KVFutureStub.class);
            client.put(put(1)).get(90, SECONDS);
            proxy.member.kv.executor = answers::add;
            List<ListenableFuture<PutResponse>> burst = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                burst.add(client.put(put(500_000)));
            }
            Eventually.holds("the first ones reach the member", () -> answers.size() == 7);

            proxy.member.kv.executor = Runnable::run;
            assertThat(client.put(put(500)).get(90, SECONDS).getHeader().getRevision())
                    .isPositive();
            assertThat(burst).noneMatch(ListenableFuture::isDone);

            answers.forEach(Runnable::run);
            assertThat(Futures.allAsList(burst).get(90, SECONDS)).hasSize(100);
        }
    }
}

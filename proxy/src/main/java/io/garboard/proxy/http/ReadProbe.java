package io.garboard.proxy.http;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.task.ProcessThreads;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.wire.RangeResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Checks that reads work, with a cheap Range request that concurrent callers share. Thread-safe. */
final class ReadProbe {

    private static final RangeRequest PROBE = RangeRequest.newBuilder()
            .setKey(ByteString.copyFrom(new byte[1]))
            .setKeysOnly(true)
            .setLimit(1)
            .build();

    /** The pause between probe reads. Each linearizable read contacts other members, so their rate is limited. */
    private static final Executor PAUSE = ProcessThreads.delayed(10, TimeUnit.MILLISECONDS);

    private final KvService kv;
    private final long timeoutMillis;
    private final SharedCall<String> serializable = new SharedCall<>(() -> probe(true), PAUSE);
    private final SharedCall<String> linearizable = new SharedCall<>(() -> probe(false), PAUSE);

    ReadProbe(KvService kv, long timeoutMillis) {
        this.kv = kv;
        this.timeoutMillis = timeoutMillis;
    }

    /** Completes with the error's text, or "" on success. A caller that stops waiting may cancel the future. */
    CompletableFuture<String> read(boolean serializable) {
        return withTimeout((serializable ? this.serializable : linearizable).get());
    }

    private CompletableFuture<String> probe(boolean serializable) {
        CompletableFuture<String> result = new CompletableFuture<>();
        kv.range(
                RequestContext.INTERNAL,
                PROBE.toBuilder().setSerializable(serializable).build(),
                new ResponseCallback<>() {
                    @Override
                    public void succeed(RangeResponse response) {
                        result.complete("");
                    }

                    @Override
                    public void fail(EtcdError error) {
                        result.complete(error.text());
                    }
                });
        return withTimeout(result);
    }

    private CompletableFuture<String> withTimeout(CompletableFuture<String> result) {
        return result.completeOnTimeout("context deadline exceeded", timeoutMillis, TimeUnit.MILLISECONDS);
    }
}

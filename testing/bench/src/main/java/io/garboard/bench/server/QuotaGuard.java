package io.garboard.bench.server;

import io.garboard.bench.wire.CallListener;
import io.garboard.bench.wire.GrpcClient;
import io.garboard.bench.wire.Guard;
import io.garboard.bench.wire.RpcMethod;
import io.garboard.etcd.rpc.StatusResponse;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Ends a run once half of a store's quota is in use. The history of the benchmark's puts stays until somebody compacts,
 * and a NOSPACE alarm would stop the other clients. It never waits for a response, which would distort the latencies.
 */
final class QuotaGuard implements Guard, CallListener, AutoCloseable {

    /** Assumed for a store that reports no quota, as etcd before 3.6. */
    private static final long DEFAULT_QUOTA_BYTES = 2L << 30;

    private static final long INTERVAL_NANOS = 100_000_000L;

    private final GrpcClient client;
    private byte[] status;
    private long dueNanos = System.nanoTime();
    private boolean asking;
    private int grpcStatus;

    QuotaGuard(Servers servers, @Nullable String token) throws IOException {
        status = Probe.ask(servers.addresses().get(0), servers.tls(), token, RpcMethod.STATUS, new byte[0]);
        client = new GrpcClient(servers.addresses(), servers.tls(), token, 1, this);
    }

    @Override
    public void check() throws IOException {
        if (System.nanoTime() - dueNanos < 0) {
            return;
        }
        dueNanos = System.nanoTime() + INTERVAL_NANOS;
        client.poll(0);
        if (grpcStatus != 0) {
            throw new IOException("the store's size is unknown: STATUS failed with status " + grpcStatus);
        }
        StatusResponse latest = StatusResponse.parseFrom(status);
        long quotaBytes = latest.getDbSizeQuota() > 0 ? latest.getDbSizeQuota() : DEFAULT_QUOTA_BYTES;
        if (latest.getDbSizeInUse() > quotaBytes / 2) {
            throw new IOException("stopped, because the store has others' data and uses "
                    + (latest.getDbSizeInUse() >> 20) + " MiB, over half of its "
                    + (latest.getDbSizeQuota() > 0 ? "" : "assumed ") + "quota of " + (quotaBytes >> 20)
                    + " MiB. Wait for its next compaction, or use an empty store");
        }
        if (!asking) {
            asking = true;
            client.call(0, RpcMethod.STATUS, 0, new byte[0]);
            client.poll(0);
        }
    }

    @Override
    public void message(int tag, byte[] buffer, int offset, int length) {
        status = Arrays.copyOfRange(buffer, offset, offset + length);
    }

    @Override
    public void closed(int tag, int grpcStatus, String grpcMessage) {
        asking = false;
        this.grpcStatus = grpcStatus;
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}

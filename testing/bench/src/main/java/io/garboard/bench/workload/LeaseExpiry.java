package io.garboard.bench.workload;

import com.google.protobuf.ByteString;
import io.garboard.bench.load.Latencies;
import io.garboard.bench.load.LoadResult;
import io.garboard.bench.load.WrongResponseException;
import io.garboard.bench.server.Servers;
import io.garboard.bench.wire.CallListener;
import io.garboard.bench.wire.GrpcClient;
import io.garboard.bench.wire.RpcMethod;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.WatchResponse;
import java.io.IOException;
import org.HdrHistogram.Histogram;

/**
 * Measures the expiry of many leases, each with one key, at nearly the same time. An operation is one expiry. Its
 * latency runs from the lease's deadline until a watcher sees the key's deletion.
 */
final class LeaseExpiry implements CallListener, AutoCloseable {

    private static final int WATCH_TAG = -1;
    private static final int PUT_TAGS = 1 << 20;
    private static final long TTL_SECONDS = 5;
    private static final int BATCH = 64;

    private final Session session;
    private final ByteString prefix;
    private final long firstId;
    private final int leases;
    private final GrpcClient client;
    private final Histogram lateness = Latencies.histogram();
    private final long[] dueNanos;
    private boolean created;
    private int next;
    private int attached;
    private int deleted;
    private long firstDeletionNanos;

    LeaseExpiry(Session session, int leases) throws IOException {
        this.session = session;
        this.prefix = session.keys().leases();
        this.firstId = session.servers().leaseBase() + Servers.SHORT_LEASES;
        this.leases = leases;
        this.dueNanos = new long[leases];
        this.client = session.client(2, this);
    }

    Figures run() throws IOException {
        client.stream(1, RpcMethod.WATCH, WATCH_TAG, Watchers.create(prefix, Prefixes.end(prefix), 0));
        Waiting.until(client, () -> created, "the watcher to be created");
        for (int i = 0; i < Math.min(BATCH, leases); i++) {
            grant();
        }
        Waiting.until(client, () -> attached == leases, "keys to be attached to leases");
        Measurement measurement = Measurement.start(session);
        Waiting.until(client, () -> deleted == leases, leases + " leases to expire");
        LoadResult load = LoadResult.of(leases, System.nanoTime() - firstDeletionNanos, lateness);
        return measurement.end("expiry", load, 0);
    }

    private void grant() {
        if (next < leases) {
            int lease = next++;
            client.call(
                    0,
                    RpcMethod.LEASE_GRANT,
                    lease,
                    LeaseGrantRequest.newBuilder()
                            .setID(firstId + lease)
                            .setTTL(TTL_SECONDS)
                            .build()
                            .toByteArray());
        }
    }

    private ByteString key(int lease) {
        return prefix.concat(ByteString.copyFromUtf8(Integer.toString(lease)));
    }

    @Override
    public void message(int tag, byte[] buffer, int offset, int length) {
        if (tag != WATCH_TAG) {
            return;
        }
        if (WireScan.varint(WatchResponse.CREATED_FIELD_NUMBER, buffer, offset, length) == 1) {
            created = true;
            return;
        }
        onEvents(buffer, offset, length);
    }

    private void onEvents(byte[] buffer, int offset, int length) {
        long now = System.nanoTime();
        try {
            for (var event :
                    WatchResponse.parser().parseFrom(buffer, offset, length).getEventsList()) {
                if (event.getType() == io.garboard.etcd.mvcc.Event.EventType.DELETE) {
                    String key = event.getKv().getKey().toStringUtf8();
                    Latencies.record(lateness, now - dueNanos[Integer.parseInt(key.substring(prefix.size()))]);
                    firstDeletionNanos = deleted == 0 ? now : firstDeletionNanos;
                    deleted++;
                }
            }
        } catch (com.google.protobuf.InvalidProtocolBufferException e) {
            throw new WrongResponseException("the server's WatchResponse cannot be decoded: " + e.getMessage());
        }
    }

    @Override
    public void closed(int tag, int grpcStatus, String grpcMessage) {
        if (grpcStatus != 0) {
            throw new WrongResponseException("a call ended with status " + grpcStatus + ": " + grpcMessage);
        }
        if (tag >= PUT_TAGS) {
            attached++;
            grant();
            return;
        }
        dueNanos[tag] = System.nanoTime() + TTL_SECONDS * 1_000_000_000L;
        client.call(
                0,
                RpcMethod.PUT,
                PUT_TAGS + tag,
                PutRequest.newBuilder()
                        .setKey(key(tag))
                        .setLease(firstId + tag)
                        .build()
                        .toByteArray());
    }

    @Override
    public void close() throws IOException {
        client.close();
    }
}

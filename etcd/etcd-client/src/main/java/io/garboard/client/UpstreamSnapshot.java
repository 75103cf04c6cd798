package io.garboard.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.SnapshotStream;
import io.garboard.etcd.rpc.MaintenanceGrpc;
import io.garboard.etcd.rpc.SnapshotRequest;
import io.garboard.etcd.rpc.SnapshotResponse;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

final class UpstreamSnapshot implements SnapshotStream {

    private static final EtcdMethod<SnapshotRequest, SnapshotResponse> SNAPSHOT =
            EtcdMethod.local(MaintenanceGrpc.getSnapshotMethod(), SnapshotResponse.parser());

    private final UpstreamStream stream;
    private long revision;

    UpstreamSnapshot(UpstreamEndpoints endpoints, RequestContext context, Runnable onReady) {
        stream = new UpstreamStream(endpoints, onReady);
        stream.send(UnaryCall.opening(SNAPSHOT, context, SnapshotRequest.getDefaultInstance(), true));
    }

    @Override
    public @Nullable SnapshotResponse poll() {
        byte[] message = stream.poll();
        if (message == null) {
            return null;
        }
        try {
            SnapshotResponse chunk = SNAPSHOT.parse(message);
            revision = chunk.getHeader().getRevision();
            return chunk;
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("the upstream sent a malformed snapshot chunk", e);
        }
    }

    /** Returns the revision in the last chunk's header, or 0 if the upstream omits it, as etcd does. */
    @Override
    public long revision() {
        return revision;
    }

    @Override
    public boolean isComplete() {
        Status end = stream.end();
        return end != null && end.isOk();
    }

    @Override
    public @Nullable EtcdError failure() {
        Status end = stream.end();
        if (end == null || end.isOk()) {
            return null;
        }
        // etcd 3.5 denies a snapshot with UNKNOWN and a non-standard message, which a SnapshotStream cannot relay.
        return String.valueOf(end.getDescription()).startsWith("auth: ")
                ? EtcdError.PERMISSION_DENIED
                : UpstreamFailure.of(end).error();
    }

    @Override
    public void close() {
        stream.close();
    }
}

package io.garboard.proxy.api;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.KvService;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.RangeStreamResponse;
import io.garboard.proxy.call.GrpcErrors;
import io.garboard.proxy.call.RowBuffer;
import io.garboard.proxy.call.StreamExchange;
import io.grpc.Status;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Sends one range in chunks that, merged in order, equal Range's response. A chunk is read only after the previous one
 * is sent. Only the last chunk has the fields {@code header}, {@code count} and {@code more}.
 *
 * <p>Source: RangeStream of etcd 3.7 ({@code server/etcdserver/v3_server.go}).
 */
final class RangeStreamExchange extends StreamExchange<RangeRequest, RangeStreamResponse>
        implements ResponseCallback<List<ByteString>> {

    private final KvService kv;
    private final int targetBytes;

    private @Nullable RangeRequest request;
    private @Nullable RangeReader reader;
    /** The buffer for the chunk that is being read; null if the transport provides none. */
    private @Nullable RowBuffer buffer;

    private boolean begun;
    private boolean readPending;

    RangeStreamExchange(Opening<RangeStreamResponse> opening, KvService kv, int targetBytes) {
        super(opening);
        this.kv = kv;
        this.targetBytes = targetBytes;
    }

    @Override
    protected void received(RangeRequest range) {
        Status refused = refusal(range);
        if (refused != null) {
            end(refused);
            return;
        }
        request = range;
        reader = new RangeReader(kv, context(), range, targetBytes);
        if (!failOver()) {
            read();
        }
    }

    @Override
    protected boolean isFinite() {
        return true;
    }

    /**
     * Returns true only before the first chunk of a linearizable range, if this member is stalled or has lost its
     * leader. The call waits out a mere election, because the client would repeat it only once.
     */
    @Override
    protected boolean needsAnotherMember() {
        return request != null
                && !request.getSerializable()
                && !begun
                && suggestsFailover()
                && (super.needsAnotherMember() || hasGivenUpOnLeader());
    }

    /** etcd's Go client never retries this call, but grpc-go below it repeats a refused stream. */
    @Override
    protected void sendAway(Status status) {
        if (!begun) {
            refuse(status);
        }
    }

    private static @Nullable Status refusal(RangeRequest range) {
        EtcdError error = KvRequests.checkRange(range);
        if (error != null) {
            return GrpcErrors.status(error);
        }
        if (!KvService.hasNaturalOrder(range)) {
            return Status.UNIMPLEMENTED.withDescription("RangeStream does not support custom sort orders");
        }
        return KvService.hasFilters(range)
                ? Status.UNIMPLEMENTED.withDescription("RangeStream does not support revision filters")
                : null;
    }

    private void read() {
        RangeReader pages = Objects.requireNonNull(reader);
        RowBuffer rows = newBuffer() instanceof RowBuffer usable ? usable : null;
        buffer = rows;
        pages.limitNextPage(nextChunkBytes(targetBytes));
        submit(() -> pages.next(rows, this), Objects.requireNonNull(request).getSerializedSize());
    }

    @Override
    public void succeed(List<ByteString> rows) {
        onEventLoop(() -> {
            releaseSlot();
            try {
                sendChunk(rows);
            } finally {
                clearBuffer();
            }
            ready();
        });
    }

    @Override
    public void fail(EtcdError error) {
        fail(error, error.text());
    }

    @Override
    public void fail(EtcdError error, String text) {
        onEventLoop(() -> {
            releaseSlot();
            clearBuffer();
            end(GrpcErrors.status(error).withDescription(text));
        });
    }

    @Override
    public void execute(Runnable task) {
        onEventLoop(task);
    }

    private void clearBuffer() {
        if (buffer != null) {
            buffer.clear();
        }
    }

    private void sendChunk(List<ByteString> rows) {
        RangeReader pages = Objects.requireNonNull(reader);
        begun = true;
        RangeResponse.Builder chunk = pages.isDone() ? pages.summary().toBuilder() : RangeResponse.newBuilder();
        send(
                RangeStreamResponse.newBuilder()
                        .setRangeResponse(chunk.addAllKvs(rows))
                        .build(),
                buffer);
        if (pages.isDone()) {
            end(Status.OK);
        } else {
            readPending = true;
        }
    }

    @Override
    protected void ready() {
        if (readPending && isReady()) {
            readPending = false;
            read();
        }
    }
}

package io.garboard.proxy.api;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.KvService;
import io.garboard.core.service.RequestContext;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.proxy.call.RowBuffer;
import io.garboard.proxy.call.UnaryHandler.Reply;
import java.util.List;

/** Serves a Range of any size in bounded memory. What its {@link RowBuffer} drops is read again, at the same revision. */
record LongRange(
        KvService kv, RequestContext context, RangeRequest request, RowBuffer buffer, Reply<RangeResponse> reply) {

    private static final int PART_BYTES = 1 << 20;

    void start() {
        boolean pageable = RangeReader.hasNaturalOrder(request)
                && request.getSortTarget() == RangeRequest.SortTarget.KEY
                && !RangeReader.hasFilters(request);
        if (pageable) {
            kv.range(
                    context,
                    request,
                    buffer,
                    new RangeReader.OnTooLarge<>(reply.then(this::respond), this::measureByPages));
        } else {
            kv.range(context, request, buffer, reply);
        }
    }

    /** The store could not produce the response in one piece. */
    private void measureByPages() {
        buffer.clear();
        measure(new RangeReader(kv, context, request, 4 * PART_BYTES));
    }

    private void measure(RangeReader pages) {
        if (context.isEnded()) {
            reply.fail(EtcdError.REQUEST_CANCELED);
            return;
        }
        pages.next(null, reply.<List<ByteString>>then(rows -> {
            rows.forEach(buffer::add);
            if (pages.isDone()) {
                respond(pages.summary());
            } else {
                reply.executeLater(() -> measure(pages));
            }
        }));
    }

    private void respond(RangeResponse response) {
        RangeResponse tail = response;
        // An upstream's rows come on the heap. They would be refused if other responses have taken the room meanwhile.
        if (response.getKvsCount() > 1
                && response.getSerializedSize() > PART_BYTES
                && !context.room().isFree(true, () -> {})) {
            response.getKvsList().forEach(buffer::add);
            tail = response.toBuilder().clearKvs().build();
        }
        if (buffer.droppedRows() == 0) {
            reply.succeed(tail);
            return;
        }
        RangeReader rest = new RangeReader(kv, context, request, PART_BYTES);
        rest.continueAfter(tail, buffer);
        reply.succeed(tail, (part, callback) -> rest.next(part, callback.map(none -> rest.isDone())));
    }
}

package io.garboard.proxy.json;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import io.garboard.proxy.call.ResponseFraming;
import io.garboard.proxy.transport.ChunkedResponse;
import io.grpc.Status;
import io.netty.buffer.ByteBufAllocator;

/**
 * Frames a JSON call's response: one message, a stream of messages with one per line, or an error.
 *
 * <p>Source: {@code runtime/handler.go} of grpc-gateway.
 */
record JsonResponse(ByteBufAllocator allocator) implements ResponseFraming {

    /** The headers of a successful response. As in etcd's gateway, they include the gRPC content type. */
    private static final ResponseHeaders HEADERS = ResponseHeaders.builder(HttpStatus.OK)
            .contentType(MediaType.JSON)
            .add("grpc-metadata-content-type", "application/grpc")
            .build();

    /** The headers of a successful response without messages, which has no content type. */
    private static final ResponseHeaders EMPTY = ResponseHeaders.of(HttpStatus.OK);

    @Override
    public ResponseHeaders headers() {
        return HEADERS;
    }

    @Override
    public HttpResponse whole(HttpData message) {
        return HttpResponse.of(HEADERS, message);
    }

    @Override
    public HttpResponse failure(Status status) {
        return JsonErrors.response(status, allocator);
    }

    @Override
    public void end(ChunkedResponse response, Status status) {
        if (status.isOk()) {
            response.begin(EMPTY);
        } else {
            response.begin(JsonErrors.headers(status));
            response.send(JsonErrors.line(status, allocator));
        }
        response.end();
    }
}

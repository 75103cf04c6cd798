package io.garboard.proxy.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.grpc.Status;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;

/**
 * Converts a gRPC status into an HTTP status and a JSON error body.
 *
 * <p>Source: {@code runtime/errors.go} of grpc-gateway.
 */
final class JsonErrors {

    private static final int CLIENT_CLOSED_REQUEST = 499;

    private JsonErrors() {}

    /** Returns a complete HTTP error response for the status. */
    static HttpResponse response(Status status, ByteBufAllocator allocator) {
        JsonText text = new JsonText(allocator);
        text.add(json -> write(status, json));
        return HttpResponse.of(headers(status), HttpData.wrap(text.finish()));
    }

    /** Returns the JSON error line that ends a failed stream. */
    static HttpData line(Status status, ByteBufAllocator allocator) {
        JsonText text = new JsonText(allocator);
        text.add(json -> {
            json.writeStartObject();
            json.writeFieldName("error");
            write(status, json);
            json.writeEndObject();
            json.writeRaw('\n');
        });
        return HttpData.wrap(text.finish());
    }

    private static void write(Status status, JsonGenerator json) throws IOException {
        json.writeStartObject();
        json.writeNumberField("code", status.getCode().value());
        String message = status.getDescription();
        if (message != null && !message.isEmpty()) {
            json.writeStringField("message", message);
        }
        json.writeEndObject();
    }

    static ResponseHeaders headers(Status status) {
        ResponseHeadersBuilder headers =
                ResponseHeaders.builder(httpStatus(status.getCode())).contentType(MediaType.JSON);
        if (status.getCode() == Status.Code.UNAUTHENTICATED && status.getDescription() != null) {
            headers.add(HttpHeaderNames.WWW_AUTHENTICATE, status.getDescription());
        }
        return headers.build();
    }

    static HttpStatus httpStatus(Status.Code code) {
        return switch (code) {
            case OK -> HttpStatus.OK;
            case CANCELLED -> HttpStatus.valueOf(CLIENT_CLOSED_REQUEST);
            case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> HttpStatus.BAD_REQUEST;
            case DEADLINE_EXCEEDED -> HttpStatus.GATEWAY_TIMEOUT;
            case NOT_FOUND -> HttpStatus.NOT_FOUND;
            case ALREADY_EXISTS, ABORTED -> HttpStatus.CONFLICT;
            case PERMISSION_DENIED -> HttpStatus.FORBIDDEN;
            case UNAUTHENTICATED -> HttpStatus.UNAUTHORIZED;
            case RESOURCE_EXHAUSTED -> HttpStatus.TOO_MANY_REQUESTS;
            case UNIMPLEMENTED -> HttpStatus.NOT_IMPLEMENTED;
            case UNAVAILABLE -> HttpStatus.SERVICE_UNAVAILABLE;
            case UNKNOWN, INTERNAL, DATA_LOSS -> HttpStatus.INTERNAL_SERVER_ERROR;
        };
    }
}

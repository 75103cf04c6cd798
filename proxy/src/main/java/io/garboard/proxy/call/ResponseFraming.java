package io.garboard.proxy.call;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.ResponseHeaders;
import io.garboard.proxy.transport.ChunkedResponse;
import io.grpc.Status;

/** Supplies the headers and the ending of a response that Armeria sends. */
public interface ResponseFraming {

    /** Returns the headers to send before the first message. */
    ResponseHeaders headers();

    /** Returns a complete, successful response with one message. */
    HttpResponse whole(HttpData message);

    /** Returns a complete response with only a status. */
    HttpResponse failure(Status status);

    /** Ends a streamed response with the status, whether or not it has sent messages. */
    void end(ChunkedResponse response, Status status);
}

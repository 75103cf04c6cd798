package io.garboard.proxy.transport;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.ResponseHeaders;

/**
 * An HTTP response that is written in chunks, and signals when it is ready for the next one. The caller sends the
 * headers with the first chunk, or at the end. Confined to the connection's event loop.
 */
public final class PiecewiseResponse {

    private final HttpResponseWriter http = HttpResponse.streaming();
    private final ClientConnection connection;
    private final Runnable pieceLeft;

    /** The number of written chunks that Armeria has not consumed yet. */
    private int leaving;

    private boolean begun;

    /** @param pieceLeft called whenever Armeria has consumed a chunk */
    public PiecewiseResponse(ClientConnection connection, Runnable pieceLeft) {
        this.connection = connection;
        this.pieceLeft = pieceLeft;
    }

    public HttpResponse http() {
        return http;
    }

    /** Returns whether Armeria has consumed all chunks written so far. */
    public boolean isReady() {
        return leaving == 0;
    }

    /** Sends headers, unless some have been sent. */
    public void begin(ResponseHeaders headers) {
        if (!begun) {
            begun = http.tryWrite(headers);
        }
    }

    public boolean hasBegun() {
        return begun;
    }

    /**
     * Sends a chunk, and takes ownership of it.
     *
     * <p>The chunk is charged to the connection until Armeria has consumed it. The flow controller counts it only after
     * the headers have been sent, and until then thousands of streams could each hold an uncounted chunk.
     */
    public void send(HttpData piece) {
        int sizeBytes = piece.length();
        if (http.tryWrite(piece)) {
            leaving++;
            connection.responseCreated(sizeBytes);
            var unused = http.whenConsumed().handle((consumed, cause) -> {
                connection.responseDequeued(sizeBytes);
                leaving--;
                if (cause == null) {
                    pieceLeft.run();
                }
                return null;
            });
        }
    }

    /** Ends the response with {@code last}, such as the trailers, or the headers of a response without a body. */
    public void end(HttpObject last) {
        var unused = http.tryWrite(last);
        end();
    }

    public void end() {
        http.close();
    }

    /** Aborts the response. Use instead of {@link #end} when the client is gone. */
    public void abort(Throwable cause) {
        http.abort(cause);
    }
}

package io.garboard.proxy.http;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import com.linecorp.armeria.server.ServerErrorHandler;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import org.jspecify.annotations.Nullable;

/** Renders Armeria's own error responses, such as 404, in the style of Go's HTTP server. */
public final class ErrorPages implements ServerErrorHandler {

    /**
     * Sends nothing for a canceled request: Armeria's error page would use up the client's flow-control window. For
     * other exceptions, Armeria chooses the status and calls {@link #renderStatus}.
     */
    @Override
    public @Nullable HttpResponse onServiceException(ServiceRequestContext ctx, Throwable cause) {
        return cause instanceof ClosedStreamException ? HttpResponse.ofFailure(cause) : null;
    }

    @Override
    public AggregatedHttpResponse renderStatus(
            @Nullable ServiceRequestContext ctx,
            ServiceConfig config,
            @Nullable RequestHeaders headers,
            HttpStatus status,
            @Nullable String description,
            @Nullable Throwable cause) {
        return HttpResponses.page(status, status.equals(HttpStatus.NOT_FOUND) ? "404 page not found\n" : status + "\n");
    }
}

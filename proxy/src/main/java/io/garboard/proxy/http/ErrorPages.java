package io.garboard.proxy.http;

import com.google.common.util.concurrent.RateLimiter;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import com.linecorp.armeria.server.ServerErrorHandler;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Renders Armeria's own error responses, such as 404, in the style of Go's HTTP server. */
public final class ErrorPages implements ServerErrorHandler {

    private static final Logger LOG = LoggerFactory.getLogger(ErrorPages.class);
    private static final Pattern V2_API = Pattern.compile("/v2/(keys|members|machines|leader|stats|auth)\\b");

    private final RateLimiter oncePerMinute = RateLimiter.create(1.0 / 60);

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
        if (ctx != null) {
            warnOfV2(ctx);
        }
        return HttpResponses.page(status, status.equals(HttpStatus.NOT_FOUND) ? "404 page not found\n" : status + "\n");
    }

    /** Responds to a request for a path that is not served. */
    public HttpResponse notFound(ServiceRequestContext ctx) {
        warnOfV2(ctx);
        return HttpResponses.notFound();
    }

    private void warnOfV2(ServiceRequestContext ctx) {
        // The response stays etcd's. The path is not logged, since it may hold a key.
        if (V2_API.matcher(ctx.path()).lookingAt() && oncePerMinute.tryAcquire()) {
            LOG.atWarn()
                    .addKeyValue("client", ctx.remoteAddress().getHostString())
                    .log(
                            "a client asks for etcd's v2 API, which is not served: set it to the v3 API, as with etcd3 instead of etcd in Patroni");
        }
    }
}

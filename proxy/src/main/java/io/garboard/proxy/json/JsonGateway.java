package io.garboard.proxy.json;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.garboard.proxy.AccessRules;
import io.garboard.proxy.call.Callers;
import io.garboard.proxy.call.GrpcTimeout;
import io.garboard.proxy.call.HttpCall;
import io.garboard.proxy.call.LibraryStream;
import io.garboard.proxy.call.Methods;
import io.garboard.proxy.call.Methods.Method;
import io.garboard.proxy.http.AccessControl;
import io.garboard.proxy.http.HttpAnswers;
import io.garboard.proxy.transport.ClientConnection;
import io.grpc.Status;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves etcd's methods in JSON: looks at a request's path and headers, and begins a {@link JsonCall}. Thread-safe.
 *
 * <p>Web pages are kept out unless the operator has let some in: they can have a browser send any body to any address
 * that it reaches, but never without saying which origin the page is from.
 *
 * <p>Source: {@code server/embed/serve.go} of etcd, and {@code runtime/mux.go} of grpc-gateway.
 */
public final class JsonGateway {

    private static final String TIMEOUT = "grpc-timeout";
    private static final Status NO_PATH = Status.NOT_FOUND.withDescription("Not Found");
    private static final Status NOT_POSTED = Status.UNIMPLEMENTED.withDescription("Method Not Allowed");
    private static final Status WEB_PAGE = Status.PERMISSION_DENIED.withDescription(
            "the API is not served to web pages of this origin (the Origin header); allow it with --cors");

    private final Methods methods;
    private final int maxMessageBytes;
    private final Callers callers;
    private final BooleanSupplier refusesNamedCallers;
    /** Full names of methods, by their path below {@code /v3}. */
    private final Map<String, String> paths;

    /**
     * Prepares it for all of etcd's API.
     *
     * @param maxMessageBytes of a message in gRPC's framing
     * @param refusesNamedCallers asked with each request of a client whose certificate has a common name. Over gRPC
     *     that name is a user's once there are users; here nobody is known by it, and should not believe to be
     */
    public JsonGateway(Methods methods, int maxMessageBytes, Callers callers, BooleanSupplier refusesNamedCallers) {
        this(methods, maxMessageBytes, callers, refusesNamedCallers, GatewayPaths.METHODS);
    }

    private JsonGateway(
            Methods methods,
            int maxMessageBytes,
            Callers callers,
            BooleanSupplier refusesNamedCallers,
            Map<String, String> paths) {
        this.paths = paths;
        this.methods = methods;
        this.maxMessageBytes = maxMessageBytes;
        this.callers = callers;
        this.refusesNamedCallers = refusesNamedCallers;
    }

    /**
     * The same for nothing but what the pages of the console ask. Who has a certificate there is known by its name, as over
     * gRPC: nobody passes on what browsers ask of it.
     */
    public JsonGateway forConsole() {
        return new JsonGateway(methods, maxMessageBytes, callers, () -> false, GatewayPaths.OF_CONSOLE);
    }

    /** Adds all paths to a server. */
    public void install(ServerBuilder server, AccessRules access) {
        HttpService guarded = new AccessControl((ctx, request) -> answer(ctx, request, access), access);
        server.serviceUnder("/v3/", guarded).serviceUnder("/v3beta/", guarded);
    }

    /** Answers one request; {@code ctx} has the path below {@code /v3/}. */
    public HttpResponse answer(ServiceRequestContext ctx, HttpRequest request, AccessRules access) {
        ClientConnection connection = callers.connection(ctx);
        if (!connection.caller().name().isEmpty() && refusesNamedCallers.getAsBoolean()) {
            request.abort();
            return HttpAnswers.error(
                    HttpStatus.BAD_REQUEST,
                    "CommonName of client sending a request against gateway will be ignored and not used as expected");
        }
        String name = paths.get(ctx.mappedPath());
        Method<?, ?> method = name == null ? null : methods.find(name);
        Status refused = refusal(request.headers(), method != null, access);
        if (method == null || refused != null) {
            request.abort();
            return JsonErrors.response(refused == null ? NO_PATH : refused, ctx.alloc());
        }
        LibraryStream stream = new LibraryStream(
                request,
                new JsonResponse(ctx.alloc()),
                method.isUnary(),
                connection,
                ctx.eventLoop().withoutContext());
        HttpCall.Start start = new HttpCall.Start(
                stream,
                timeoutNanos(request.headers().get(TIMEOUT)),
                connection,
                // As in etcd, nobody goes by a certificate on the gateway: it may be a reverse proxy's.
                paths.equals(GatewayPaths.OF_CONSOLE) ? connection.caller() : connection.unnamedCaller(),
                ctx.eventLoop().withoutContext(),
                ctx.alloc());
        call(method, start).begin();
        return stream.response();
    }

    private static @Nullable Status refusal(RequestHeaders headers, boolean pathIsKnown, AccessRules access) {
        String origin = headers.get(HttpHeaderNames.ORIGIN);
        if (origin != null && !access.letsUseApi(origin)) {
            return WEB_PAGE;
        }
        if (!pathIsKnown) {
            return NO_PATH;
        }
        if (headers.method() != HttpMethod.POST) {
            return NOT_POSTED;
        }
        String timeout = headers.get(TIMEOUT);
        return timeoutNanos(timeout) < 0
                ? Status.INVALID_ARGUMENT.withDescription("invalid grpc-timeout: " + timeout)
                : null;
    }

    /** As in etcd, none at all is no limit. Negative if it is malformed. */
    private static long timeoutNanos(@Nullable String header) {
        try {
            long nanos = header == null ? 0 : GrpcTimeout.parseNanos(header);
            return nanos == 0 ? Long.MAX_VALUE : nanos;
        } catch (IllegalArgumentException e) {
            return -1;
        }
    }

    private <I extends Message, O extends MessageLite> JsonCall<I, O> call(Method<I, O> method, HttpCall.Start start) {
        return new JsonCall<>(method, start, maxMessageBytes);
    }
}

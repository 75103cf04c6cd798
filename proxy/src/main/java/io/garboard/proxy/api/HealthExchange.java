package io.garboard.proxy.api;

import io.garboard.core.service.RequestContext;
import io.garboard.proxy.call.StreamExchange;
import io.garboard.proxy.call.UnaryHandler.Reply;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;

/**
 * gRPC's standard health service. As in etcd, it knows only the empty service name, which stands for the whole server
 * and is always SERVING. A Watch call therefore sends the status only once.
 */
final class HealthExchange extends StreamExchange<HealthCheckRequest, HealthCheckResponse> {

    private static final HealthCheckResponse SERVING = response(ServingStatus.SERVING);
    private static final HealthCheckResponse UNKNOWN = response(ServingStatus.SERVICE_UNKNOWN);

    HealthExchange(Opening<HealthCheckResponse> opening) {
        super(opening);
    }

    private static HealthCheckResponse response(ServingStatus status) {
        return HealthCheckResponse.newBuilder().setStatus(status).build();
    }

    @Override
    protected boolean needsAnotherMember() {
        return false;
    }

    @Override
    protected void received(HealthCheckRequest request) {
        send(request.getService().isEmpty() ? SERVING : UNKNOWN);
    }

    /** Serves the unary Check method. */
    static void check(RequestContext context, HealthCheckRequest request, Reply<HealthCheckResponse> reply) {
        if (request.getService().isEmpty()) {
            reply.succeed(SERVING);
        } else {
            reply.fail(Status.NOT_FOUND.withDescription("unknown service"));
        }
    }
}

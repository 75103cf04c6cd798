package io.garboard.bench.workload;

import io.garboard.bench.load.ClosedLoop;
import io.garboard.bench.load.Requests;
import io.garboard.bench.server.Servers;
import io.garboard.bench.wire.CallListener;
import io.garboard.bench.wire.GrpcClient;
import io.garboard.bench.wire.Guard;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The servers and the parameters of one run of a workload.
 *
 * @param inFlight the number of concurrent requests
 * @param warmUpNanos how long to send load before measuring
 * @param durationNanos how long to measure
 * @param scale the factor for the numbers of prepared objects, watchers and leases
 * @param guard ends the run early
 */
public record Session(
        Servers servers,
        int inFlight,
        int valueSizeBytes,
        long warmUpNanos,
        long durationNanos,
        double scale,
        long seed,
        Guard guard) {

    private static final int CONNECTIONS = 8;

    /** Multiplies a number of objects, watchers or leases by {@code --scale}. Returns at least 1. */
    int scaled(int count) {
        return Math.max(1, (int) (count * scale));
    }

    Keys keys() {
        return servers.isExternal() ? new Keys(servers.keyPrefix()) : Keys.KUBERNETES;
    }

    ClosedLoop loop(Requests requests) throws IOException {
        return loop(inFlight, requests);
    }

    ClosedLoop loop(int slots, Requests requests) throws IOException {
        return loop(servers.token(), slots, requests);
    }

    ClosedLoop loop(@Nullable String token, Requests requests) throws IOException {
        return loop(token, inFlight, requests);
    }

    private ClosedLoop loop(@Nullable String token, int slots, Requests requests) throws IOException {
        return new ClosedLoop(servers.addresses(), servers.tls(), token, CONNECTIONS, slots, requests, guard);
    }

    GrpcClient client(int connections, CallListener listener) throws IOException {
        return new GrpcClient(servers.addresses(), servers.tls(), servers.token(), connections, listener)
                .guardedBy(guard);
    }
}

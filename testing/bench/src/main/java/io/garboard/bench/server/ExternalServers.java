package io.garboard.bench.server;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.garboard.bench.load.ClosedLoop;
import io.garboard.bench.load.ProcessUsage;
import io.garboard.bench.load.Request;
import io.garboard.bench.load.Requests;
import io.garboard.bench.wire.Guard;
import io.garboard.bench.wire.RpcMethod;
import io.garboard.etcd.rpc.AuthUserListRequest;
import io.garboard.etcd.rpc.AuthUserListResponse;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.LeaseLeasesRequest;
import io.garboard.etcd.rpc.LeaseLeasesResponse;
import io.garboard.etcd.rpc.LeaseRevokeRequest;
import io.garboard.etcd.rpc.LeaseStatus;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Members that the benchmark did not start. It cannot measure their resource usage, and others may rely on them: a run
 * keeps to {@link #PREFIX} and to lease ids of its own, and {@link #close} removes both.
 */
public final class ExternalServers implements Servers {

    private static final String PREFIX = "/garboard-bench";

    private static final ByteString OWN_FROM = ByteString.copyFromUtf8(PREFIX + "/");
    private static final ByteString OWN_TO = ByteString.copyFromUtf8(PREFIX + "0");
    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    private static final int PAGE_KEYS = 10_000;
    private static final int REVOKES_IN_FLIGHT = 64;

    private final List<InetSocketAddress> addresses;
    private final @Nullable SSLContext tls;
    private final long leaseBase = ThreadLocalRandom.current().nextLong(1, 1L << 31) << 32;
    private @Nullable QuotaGuard quota;

    /** The prefix of this run's keys; empty until it has begun. */
    private String runPrefix = "";

    private ExternalServers(List<InetSocketAddress> addresses, @Nullable SSLContext tls) {
        this.addresses = addresses;
        this.tls = tls;
    }

    /** Parses the client URLs. If the first is {@code https}, TLS is used for all, and any certificate is trusted. */
    public static ExternalServers at(List<String> urls) {
        List<InetSocketAddress> addresses =
                urls.stream().map(ExternalServers::address).toList();
        return new ExternalServers(
                addresses, urls.get(0).startsWith("https:") ? TlsMaterial.trustingEverything() : null);
    }

    private static InetSocketAddress address(String url) {
        URI uri = URI.create(url);
        if (uri.getHost() == null || uri.getPort() < 0) {
            throw new IllegalArgumentException("'" + url + "' (expected: http://HOST:PORT)");
        }
        return new InetSocketAddress(uri.getHost(), uri.getPort());
    }

    /** Returns whether the store has a user, or a key that no run of the benchmark wrote. */
    public boolean hasOthersData() throws IOException {
        return hasOthersKeys(ZERO, OWN_FROM)
                || hasOthersKeys(OWN_TO, ZERO)
                || AuthUserListResponse.parseFrom(ask(RpcMethod.USER_LIST, AuthUserListRequest.getDefaultInstance()))
                                .getUsersCount()
                        > 0;
    }

    private boolean hasOthersKeys(ByteString from, ByteString to) throws IOException {
        return keys(from, to, 1).getKvsCount() > 0;
    }

    /**
     * Prepares a run: deletes the keys that a killed run has left, which would falsify lists and counts.
     *
     * @param workload names the run's prefix, so that different workloads can run side by side
     * @param shared whether the store has others' data, so that the run must stay clear of its quota
     */
    public void begin(String workload, boolean shared) throws IOException {
        runPrefix = PREFIX + "/" + workload;
        deleteKeys();
        if (shared) {
            quota = new QuotaGuard(this, null);
        }
    }

    @Override
    public List<InetSocketAddress> addresses() {
        return addresses;
    }

    @Override
    public @Nullable SSLContext tls() {
        return tls;
    }

    @Override
    public boolean isExternal() {
        return true;
    }

    @Override
    public String keyPrefix() {
        return runPrefix;
    }

    @Override
    public long leaseBase() {
        return leaseBase;
    }

    @Override
    public Guard guard() {
        return quota == null ? Guard.NONE : quota;
    }

    @Override
    public void guardWith(@Nullable String token) throws IOException {
        QuotaGuard previous = quota;
        if (previous != null) {
            quota = new QuotaGuard(this, token);
            previous.close();
        }
    }

    @Override
    public ProcessUsage usage() {
        return ProcessUsage.UNKNOWN;
    }

    @Override
    public long readyNanos() {
        return 0;
    }

    @Override
    public void restart() throws IOException {
        throw new IOException("an external server cannot be restarted: let the benchmark start it");
    }

    @Override
    public void close() throws IOException {
        if (quota != null) {
            quota.close();
        }
        if (!runPrefix.isEmpty()) {
            try {
                deleteKeys();
                revokeLeases();
            } catch (IOException e) {
                throw new IOException(
                        "cannot clean up: " + e.getMessage() + ". Run etcdctl del --prefix " + runPrefix
                                + "/. The benchmark's leases expire within an hour",
                        e);
            }
        }
    }

    /** Deletes in pages, since a store may refuse a large range. The last delete orders after puts still in flight. */
    private void deleteKeys() throws IOException {
        ByteString from = ByteString.copyFromUtf8(runPrefix + "/");
        ByteString to = ByteString.copyFromUtf8(runPrefix + "0");
        RangeResponse page;
        do {
            page = keys(from, to, PAGE_KEYS);
            ask(
                    RpcMethod.DELETE_RANGE,
                    DeleteRangeRequest.newBuilder()
                            .setKey(from)
                            .setRangeEnd(page.getMore() ? after(page) : to)
                            .build());
        } while (page.getKvsCount() > 0);
    }

    /** Revokes the long leases. Those above {@link #SHORT_LEASES} could expire meanwhile, which would fail the call. */
    private void revokeLeases() throws IOException {
        List<Long> ids = LeaseLeasesResponse.parseFrom(
                        ask(RpcMethod.LEASE_LEASES, LeaseLeasesRequest.getDefaultInstance()))
                .getLeasesList()
                .stream()
                .map(LeaseStatus::getID)
                .filter(id -> id > leaseBase && id < leaseBase + SHORT_LEASES)
                .toList();
        try (ClosedLoop loop = new ClosedLoop(
                addresses.subList(0, 1), tls, null, 1, REVOKES_IN_FLIGHT, new Revokes(ids.iterator()), Guard.NONE)) {
            loop.warmUp(ids.size());
        }
    }

    private record Revokes(Iterator<Long> ids) implements Requests {
        @Override
        public Request next(int slot) {
            return Request.of(
                    RpcMethod.LEASE_REVOKE,
                    LeaseRevokeRequest.newBuilder().setID(ids.next()).build());
        }

        @Override
        public void onResponse(int slot, byte[] buffer, int offset, int length) {
            // The call's status says all.
        }
    }

    private RangeResponse keys(ByteString from, ByteString to, int limit) throws IOException {
        return RangeResponse.parseFrom(ask(
                RpcMethod.RANGE,
                RangeRequest.newBuilder()
                        .setKey(from)
                        .setRangeEnd(to)
                        .setLimit(limit)
                        .setKeysOnly(true)
                        .build()));
    }

    private static ByteString after(RangeResponse page) {
        return page.getKvs(page.getKvsCount() - 1).getKey().concat(ZERO);
    }

    private byte[] ask(RpcMethod method, MessageLite request) throws IOException {
        return Probe.ask(addresses.get(0), tls, null, method, request.toByteArray());
    }
}

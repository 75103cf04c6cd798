package io.garboard.bench.cli;

import com.google.protobuf.ByteString;
import io.garboard.bench.wire.TestServer;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.AuthDisableRequest;
import io.garboard.etcd.rpc.AuthDisableResponse;
import io.garboard.etcd.rpc.AuthEnableRequest;
import io.garboard.etcd.rpc.AuthEnableResponse;
import io.garboard.etcd.rpc.AuthGrpc;
import io.garboard.etcd.rpc.AuthUserAddRequest;
import io.garboard.etcd.rpc.AuthUserAddResponse;
import io.garboard.etcd.rpc.AuthUserDeleteRequest;
import io.garboard.etcd.rpc.AuthUserDeleteResponse;
import io.garboard.etcd.rpc.AuthUserGrantRoleRequest;
import io.garboard.etcd.rpc.AuthUserGrantRoleResponse;
import io.garboard.etcd.rpc.AuthUserListRequest;
import io.garboard.etcd.rpc.AuthUserListResponse;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.CompactionRequest;
import io.garboard.etcd.rpc.CompactionResponse;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.DeleteRangeResponse;
import io.garboard.etcd.rpc.KVGrpc;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseGrantResponse;
import io.garboard.etcd.rpc.LeaseGrpc;
import io.garboard.etcd.rpc.LeaseLeasesRequest;
import io.garboard.etcd.rpc.LeaseLeasesResponse;
import io.garboard.etcd.rpc.LeaseRevokeRequest;
import io.garboard.etcd.rpc.LeaseRevokeResponse;
import io.garboard.etcd.rpc.LeaseStatus;
import io.garboard.etcd.rpc.MaintenanceGrpc;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.PutResponse;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import io.garboard.etcd.rpc.ResponseHeader;
import io.garboard.etcd.rpc.StatusRequest;
import io.garboard.etcd.rpc.StatusResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;

/** A store of keys without values, which remembers what was done to it. It has no watches or keep-alives. */
final class FakeStore implements AutoCloseable {

    final NavigableSet<String> keys = new ConcurrentSkipListSet<>();
    final Set<String> written = ConcurrentHashMap.newKeySet();
    final Set<Long> leases = ConcurrentHashMap.newKeySet();
    final Set<String> users = ConcurrentHashMap.newKeySet();
    volatile boolean compacted;
    volatile boolean needsToken;
    volatile long quotaBytes;
    volatile long bytesPerKey;

    private final TestServer server = new TestServer(new Kv(), new Leases(), new Auth(), new Maintenance());

    String url() {
        return "http://127.0.0.1:" + server.address().getPort();
    }

    @Override
    public void close() {
        server.close();
    }

    private Set<String> between(ByteString from, ByteString to) {
        String end = to.toStringUtf8();
        return end.equals("\0") ? keys.tailSet(from.toStringUtf8()) : keys.subSet(from.toStringUtf8(), end);
    }

    private static <T> void respond(StreamObserver<T> responses, T response) {
        responses.onNext(response);
        responses.onCompleted();
    }

    private final class Kv extends KVGrpc.KVImplBase {
        @Override
        public void put(PutRequest request, StreamObserver<PutResponse> responses) {
            keys.add(request.getKey().toStringUtf8());
            written.add(request.getKey().toStringUtf8());
            respond(
                    responses,
                    PutResponse.newBuilder()
                            .setHeader(ResponseHeader.getDefaultInstance())
                            .build());
        }

        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> responses) {
            List<String> found = List.copyOf(between(request.getKey(), request.getRangeEnd()));
            long limit = request.getLimit() > 0 ? request.getLimit() : found.size();
            RangeResponse.Builder response =
                    RangeResponse.newBuilder().setCount(found.size()).setMore(found.size() > limit);
            found.stream()
                    .limit(limit)
                    .forEach(key -> response.addKvs(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key))));
            respond(responses, response.build());
        }

        @Override
        public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> responses) {
            between(request.getKey(), request.getRangeEnd()).clear();
            respond(responses, DeleteRangeResponse.getDefaultInstance());
        }

        @Override
        public void compact(CompactionRequest request, StreamObserver<CompactionResponse> responses) {
            compacted = true;
            respond(responses, CompactionResponse.getDefaultInstance());
        }
    }

    private final class Leases extends LeaseGrpc.LeaseImplBase {
        @Override
        public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> responses) {
            leases.add(request.getID());
            respond(
                    responses,
                    LeaseGrantResponse.newBuilder()
                            .setID(request.getID())
                            .setTTL(request.getTTL())
                            .build());
        }

        @Override
        public void leaseRevoke(LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> responses) {
            leases.remove(request.getID());
            respond(responses, LeaseRevokeResponse.getDefaultInstance());
        }

        @Override
        public void leaseLeases(LeaseLeasesRequest request, StreamObserver<LeaseLeasesResponse> responses) {
            LeaseLeasesResponse.Builder response = LeaseLeasesResponse.newBuilder();
            leases.forEach(id -> response.addLeases(LeaseStatus.newBuilder().setID(id)));
            respond(responses, response.build());
        }
    }

    private final class Auth extends AuthGrpc.AuthImplBase {
        @Override
        public void userList(AuthUserListRequest request, StreamObserver<AuthUserListResponse> responses) {
            respond(
                    responses,
                    AuthUserListResponse.newBuilder().addAllUsers(users).build());
        }

        @Override
        public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> responses) {
            users.add(request.getName());
            respond(responses, AuthUserAddResponse.getDefaultInstance());
        }

        @Override
        public void userDelete(AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> responses) {
            users.remove(request.getName());
            respond(responses, AuthUserDeleteResponse.getDefaultInstance());
        }

        @Override
        public void userGrantRole(
                AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> responses) {
            respond(responses, AuthUserGrantRoleResponse.getDefaultInstance());
        }

        @Override
        public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> responses) {
            needsToken = true;
            respond(responses, AuthEnableResponse.getDefaultInstance());
        }

        @Override
        public void authDisable(AuthDisableRequest request, StreamObserver<AuthDisableResponse> responses) {
            needsToken = false;
            respond(responses, AuthDisableResponse.getDefaultInstance());
        }

        @Override
        public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> responses) {
            respond(responses, AuthenticateResponse.newBuilder().setToken("t").build());
        }
    }

    private final class Maintenance extends MaintenanceGrpc.MaintenanceImplBase {
        @Override
        public void status(StatusRequest request, StreamObserver<StatusResponse> responses) {
            if (needsToken && TestServer.token() == null) {
                responses.onError(Status.INVALID_ARGUMENT.asException());
                return;
            }
            respond(
                    responses,
                    StatusResponse.newBuilder()
                            .setDbSizeQuota(quotaBytes)
                            .setDbSizeInUse(bytesPerKey * keys.size())
                            .build());
        }
    }
}

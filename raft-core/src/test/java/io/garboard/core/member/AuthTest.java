package io.garboard.core.member;

import static io.garboard.core.service.RequestContext.INTERNAL;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.auth.PlainPasswords;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.Caller;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.service.ResponseRoom;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.auth.Permission;
import io.garboard.etcd.rpc.AlarmRequest;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.etcd.rpc.AuthDisableRequest;
import io.garboard.etcd.rpc.AuthEnableRequest;
import io.garboard.etcd.rpc.AuthRoleAddRequest;
import io.garboard.etcd.rpc.AuthRoleGrantPermissionRequest;
import io.garboard.etcd.rpc.AuthRoleRevokePermissionRequest;
import io.garboard.etcd.rpc.AuthUserAddRequest;
import io.garboard.etcd.rpc.AuthUserChangePasswordRequest;
import io.garboard.etcd.rpc.AuthUserGrantRoleRequest;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.DeleteRangeRequest;
import io.garboard.etcd.rpc.LeaseGrantRequest;
import io.garboard.etcd.rpc.LeaseGrantResponse;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RequestOp;
import io.garboard.etcd.rpc.TxnRequest;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.RangeResponse;
import io.garboard.etcd.wire.WatchResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster of three where user {@code alice} may read and write {@code a}, and nothing else. */
class AuthTest {

    private static final ByteString OWN = ByteString.copyFromUtf8("a");
    private static final ByteString OTHER = ByteString.copyFromUtf8("b");
    private static final ByteString TO_THE_END = ByteString.copyFrom(new byte[1]);

    @TempDir
    Path directory;

    @SuppressWarnings("NullAway.Init")
    private TestCluster cluster;

    @SuppressWarnings("NullAway.Init")
    private RaftMember first;

    @BeforeEach
    void enable() throws Exception {
        cluster = TestCluster.of(3, directory);
        first = cluster.members.get(0).get();
        // Before the members know of each other that they all can, there are no users.
        Eventually.holds(
                "users can be added",
                () -> refusal(
                                first.auth()::userAdd,
                                INTERNAL,
                                AuthUserAddRequest.newBuilder()
                                        .setName("root")
                                        .setPassword("r")
                                        .build())
                        == null);
        addUser("alice", "a");
        role("root", "root", null);
        role("alice", "own", permission(OWN));
        succeed(first.auth()::enable, INTERNAL, AuthEnableRequest.getDefaultInstance());
    }

    @AfterEach
    void close() throws Exception {
        cluster.close();
    }

    private void addUser(String name, String password) {
        AuthUserAddRequest request = AuthUserAddRequest.newBuilder()
                .setName(name)
                .setPassword(password)
                .build();
        succeed(first.auth()::userAdd, INTERNAL, request);
    }

    private static Permission permission(ByteString key) {
        return Permission.newBuilder()
                .setPermType(Permission.Type.READWRITE)
                .setKey(key)
                .build();
    }

    private void role(String user, String role, @Nullable Permission permission) {
        AuthRoleAddRequest added = AuthRoleAddRequest.newBuilder().setName(role).build();
        succeed(first.auth()::roleAdd, INTERNAL, added);
        if (permission != null) {
            AuthRoleGrantPermissionRequest granted = AuthRoleGrantPermissionRequest.newBuilder()
                    .setName(role)
                    .setPerm(permission)
                    .build();
            succeed(first.auth()::roleGrantPermission, INTERNAL, granted);
        }
        AuthUserGrantRoleRequest given = AuthUserGrantRoleRequest.newBuilder()
                .setUser(user)
                .setRole(role)
                .build();
        succeed(first.auth()::userGrantRole, INTERNAL, given);
    }

    /** A method of one of the services. */
    private interface Method<Q, R> {
        void call(RequestContext context, Q request, ResponseCallback<R> callback);
    }

    private static <Q, R> R succeed(Method<Q, R> method, RequestContext context, Q request) {
        return Response.of(callback -> method.call(context, request, callback));
    }

    private static <Q, R> @Nullable EtcdError refusal(Method<Q, R> method, RequestContext context, Q request) {
        return Response.<R>refusalOf(callback -> method.call(context, request, callback))
                .orElse(null);
    }

    private static RequestContext arriving(@Nullable String token) {
        return new RequestContext(
                1, new Caller("", "/127.0.0.1:1", Set.of()), Long.MAX_VALUE, ResponseRoom.UNLIMITED, () -> token);
    }

    /** Returns the context of a call that has arrived at the first member. */
    private RequestContext with(@Nullable String token) {
        RequestContext context = arriving(token);
        first.auth().awaitToken(context, () -> {});
        return context;
    }

    private RequestContext login(String name, String password) {
        AuthenticateRequest request = AuthenticateRequest.newBuilder()
                .setName(name)
                .setPassword(password)
                .build();
        AuthenticateResponse response = succeed(first.auth()::authenticate, with(null), request);
        return with(response.getToken());
    }

    private static RangeRequest range(ByteString key, ByteString end) {
        return RangeRequest.newBuilder().setKey(key).setRangeEnd(end).build();
    }

    private void read(RequestContext context, RangeRequest request, ResponseCallback<RangeResponse> callback) {
        first.kv().range(context, request, callback);
    }

    private static PutRequest put(ByteString key) {
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8("secret"))
                .build();
    }

    /** Each member knows a token as soon as any client may have it. */
    @Test
    void aTokenIsGoodOnEveryMemberAtOnce() {
        for (int i = 0; i < 20; i++) {
            String token = login("alice", "a").credentials().token();
            for (TestMember member : cluster.members) {
                RequestContext alice = arriving(token);
                RaftMember other = member.get();
                Consumer<ResponseCallback<RangeResponse>> read = callback -> other.auth()
                        .awaitToken(
                                alice,
                                () -> other.kv()
                                        .range(
                                                alice,
                                                range(OWN, ByteString.EMPTY).toBuilder()
                                                        .setSerializable(true)
                                                        .build(),
                                                callback));
                assertThat(Response.refusalOf(read)).isEmpty();
            }
        }
    }

    @Test
    void aTokenIsParsedOnlyOnArrivalButRevokedAtOnce() {
        RequestContext alice = login("alice", "a");
        assertThat(refusal(first.kv()::put, arriving(alice.credentials().token()), put(OWN)))
                .isEqualTo(EtcdError.INVALID_AUTH_TOKEN);
        assertThat(refusal(first.kv()::put, alice, put(OWN))).isNull();

        succeed(
                first.auth()::userChangePassword,
                INTERNAL,
                AuthUserChangePasswordRequest.newBuilder()
                        .setName("alice")
                        .setPassword("b")
                        .build());

        assertThat(refusal(first.kv()::put, alice, put(OWN))).isEqualTo(EtcdError.INVALID_AUTH_TOKEN);
    }

    @Test
    void aPermissionOfAnUnknownTypeIsRefused() {
        AuthRoleGrantPermissionRequest grant = AuthRoleGrantPermissionRequest.newBuilder()
                .setName("own")
                .setPerm(permission(OTHER).toBuilder().setPermTypeValue(3))
                .build();

        assertThat(refusal(first.auth()::roleGrantPermission, INTERNAL, grant))
                .isEqualTo(EtcdError.INVALID_AUTH_MANAGEMENT);
        assertThat(refusal(first.kv()::put, login("alice", "a"), put(OTHER))).isEqualTo(EtcdError.PERMISSION_DENIED);
    }

    @Test
    void permissionsAreEnforcedForAllButRoot() {
        RequestContext alice = login("alice", "a");
        assertThat(refusal(first.kv()::put, alice, put(OWN))).isNull();
        assertThat(refusal(first.kv()::put, alice, put(OTHER))).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(refusal(first.kv()::put, with(null), put(OWN))).isEqualTo(EtcdError.USER_EMPTY);
        assertThat(refusal(first.kv()::put, with("forged.1"), put(OWN))).isEqualTo(EtcdError.INVALID_AUTH_TOKEN);
        assertThat(refusal(this::read, alice, range(OWN, TO_THE_END))).isEqualTo(EtcdError.PERMISSION_DENIED);
        RequestContext root = login("root", "r");
        assertThat(refusal(first.kv()::put, root, put(OTHER))).isNull();
    }

    /** etcd 3.5 forgot to look at users for as long as an alarm was raised (its pull request 22386). */
    @Test
    void anAlarmChangesNothingAboutRights() {
        RequestContext alice = login("alice", "a");
        AlarmRequest full = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.NOSPACE)
                .build();
        assertThat(refusal(first.maintenance()::alarm, alice, full)).isEqualTo(EtcdError.PERMISSION_DENIED);
        succeed(first.maintenance()::alarm, INTERNAL, full);
        DeleteRangeRequest delete =
                DeleteRangeRequest.newBuilder().setKey(OTHER).build();
        assertThat(refusal(first.kv()::deleteRange, alice, delete)).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(refusal(first.auth()::disable, alice, AuthDisableRequest.getDefaultInstance()))
                .isEqualTo(EtcdError.PERMISSION_DENIED);
    }

    /** A lease's keys are deleted with it: who may not delete them may not join them, nor end the lease (GHSA-x35m-3gp4-4fh5). */
    @Test
    void attachingToLeaseNeedsPermissionForAllItsKeys() {
        RequestContext alice = login("alice", "a");
        LeaseGrantResponse lease = succeed(
                first.lease()::grant,
                INTERNAL,
                LeaseGrantRequest.newBuilder().setTTL(100).build());
        PutRequest theirs = put(OTHER).toBuilder().setLease(lease.getID()).build();
        succeed(first.kv()::put, INTERNAL, theirs);
        PutRequest own = put(OWN).toBuilder().setLease(lease.getID()).build();
        TxnRequest nested = TxnRequest.newBuilder()
                .addFailure(RequestOp.newBuilder()
                        .setRequestTxn(TxnRequest.newBuilder()
                                .addFailure(RequestOp.newBuilder().setRequestPut(own))))
                .build();
        assertThat(refusal(first.kv()::put, alice, own)).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(refusal(first.kv()::txn, alice, nested)).isEqualTo(EtcdError.PERMISSION_DENIED);
    }

    @Test
    void revokedPermissionCancelsTheWatch() {
        RequestContext alice = login("alice", "a");
        List<WatchResponse> heard = new ArrayList<>();
        WatchStream stream = first.watch().open(alice, () -> {});
        stream.create(WatchCreateRequest.newBuilder().setKey(OWN).build());
        stream.create(WatchCreateRequest.newBuilder()
                .setKey(OWN)
                .setRangeEnd(TO_THE_END)
                .build());
        Eventually.holds("both are answered", () -> take(stream, heard).size() == 2);
        assertThat(heard.get(0).getCanceled()).isFalse();
        assertThat(heard.get(1).getCancelReason())
                .isEqualTo("rpc error: code = PermissionDenied desc = etcdserver: permission denied");
        AuthRoleRevokePermissionRequest revoked = AuthRoleRevokePermissionRequest.newBuilder()
                .setRole("own")
                .setKey(OWN)
                .build();
        succeed(first.auth()::roleRevokePermission, INTERNAL, revoked);
        succeed(first.kv()::put, INTERNAL, put(OWN));
        Eventually.holds("the watcher is ended", () -> take(stream, heard).size() == 3);
        assertThat(heard.get(2).getCanceled()).isTrue();
        assertThat(heard).allMatch(response -> response.getEventsCount() == 0);
        stream.close();
    }

    private static List<WatchResponse> take(WatchStream stream, List<WatchResponse> heard) {
        for (WatchResponse next = stream.poll(); next != null; next = stream.poll()) {
            heard.add(next);
        }
        return heard;
    }

    @Test
    void anotherPasswordMakesTokensVoid() {
        RequestContext alice = login("alice", "a");
        AuthUserChangePasswordRequest changed = AuthUserChangePasswordRequest.newBuilder()
                .setName("alice")
                .setPassword("b")
                .build();
        succeed(first.auth()::userChangePassword, INTERNAL, changed);
        assertThat(refusal(first.kv()::put, alice, put(OWN))).isEqualTo(EtcdError.INVALID_AUTH_TOKEN);
        AuthenticateRequest old = AuthenticateRequest.newBuilder()
                .setName("alice")
                .setPassword("a")
                .build();
        assertThat(refusal(first.auth()::authenticate, with(null), old)).isEqualTo(EtcdError.AUTH_FAILED);
        assertThat(refusal(first.kv()::put, login("alice", "b"), put(OWN))).isNull();
    }

    private @Nullable EtcdError setHash(RequestContext caller, String user, String hash) {
        return refusal(
                first.auth()::userChangePassword,
                caller,
                AuthUserChangePasswordRequest.newBuilder()
                        .setName(user)
                        .setHashedPassword(hash)
                        .build());
    }

    private List<String> acceptedPasswords() {
        return List.of("", "a", "b").stream()
                .filter(password -> refusal(
                                first.auth()::authenticate,
                                with(null),
                                AuthenticateRequest.newBuilder()
                                        .setName("alice")
                                        .setPassword(password)
                                        .build())
                        == null)
                .toList();
    }

    @Test
    void aChangeWithoutAPasswordStoresTheGivenHash() {
        RequestContext root = login("root", "r");
        String hash = Base64.getEncoder()
                .encodeToString(PlainPasswords.CONFIG.passwords().hash("b"));
        assertThat(setHash(login("alice", "a"), "root", hash)).isEqualTo(EtcdError.PERMISSION_DENIED);

        assertThat(setHash(root, "alice", hash + "\n")).isNull();
        assertThat(acceptedPasswords()).containsExactly("b");

        assertThat(setHash(root, "alice", "")).isNull();
        assertThat(acceptedPasswords()).isEmpty();
    }

    @Test
    void aChangeWithInvalidBase64IsRefused() {
        RequestContext root = login("root", "r");
        for (String hash : List.of("$2a$", "YQ", "Y===", "YQ==YQ==")) {
            assertThat(setHash(root, "alice", hash)).as(hash).isEqualTo(EtcdError.NO_PASSWORD_USER);
        }
        assertThat(setHash(root, "nobody", "$")).isEqualTo(EtcdError.USER_NOT_FOUND);
        assertThat(setHash(login("alice", "a"), "nobody", "$")).isEqualTo(EtcdError.PERMISSION_DENIED);
        assertThat(acceptedPasswords()).containsExactly("a");
    }
}

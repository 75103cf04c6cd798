package io.garboard.conformance.differential;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.conformance.harness.Insist;
import io.garboard.conformance.harness.Release;
import io.garboard.conformance.harness.ServerKind;
import io.garboard.conformance.harness.ServerProcess;
import io.garboard.etcd.auth.Permission;
import io.garboard.etcd.rpc.AuthEnableRequest;
import io.garboard.etcd.rpc.AuthGrpc;
import io.garboard.etcd.rpc.AuthRoleAddRequest;
import io.garboard.etcd.rpc.AuthRoleDeleteRequest;
import io.garboard.etcd.rpc.AuthRoleGetRequest;
import io.garboard.etcd.rpc.AuthRoleGetResponse;
import io.garboard.etcd.rpc.AuthRoleGrantPermissionRequest;
import io.garboard.etcd.rpc.AuthRoleRevokePermissionRequest;
import io.garboard.etcd.rpc.AuthUserAddRequest;
import io.garboard.etcd.rpc.AuthUserGrantRoleRequest;
import io.garboard.etcd.rpc.AuthUserRevokeRoleRequest;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.KVGrpc;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Two etcds get the same random history of users and roles, and one is imported. Then both get the same further
 * commands, and after each, every user must have the same rights on both. The history has what only etcd stores:
 * several copies of one range, and unknown types.
 */
@Tag("conformance")
class ImportedUsersTest {

    private static final String ROOT = "root";
    private static final List<String> USERS = List.of("ann", "bob");
    private static final List<String> ROLES = List.of("r1", "r2", "r3");
    /** Keys and their range ends. etcd stores a range again if another one has the same key. */
    private static final List<String> RANGES = List.of("a-", "a-b", "a-c", "c-", "c-d");

    private static final List<String> KEYS = List.of("a", "a1", "b", "c", "c1");

    private final long seed = Long.getLong("seed", 1);
    private final SplittableRandom random = new SplittableRandom(seed);
    private final List<Call<?, ?>> history = new ArrayList<>();

    @ParameterizedTest(name = "imported by the last release: {0}")
    @ValueSource(booleans = {false, true})
    void rightsStayThoseOfEtcd(boolean importedEarlier) throws Exception {
        Insist.onScene(() -> {
            try (Store etcd = new Store();
                    Store imported = new Store()) {
                history.clear();
                fill(List.of(etcd, imported));
                imported.server.become(null);
                if (importedEarlier) {
                    imported.server.release(Release.latest().serverJar());
                    imported.restart();
                    imported.server.release(null);
                }
                imported.restart();
                for (int i = Integer.getInteger("operations", 60); i > 0; i--) {
                    assertThat(imported.rights()).as(this::describe).isEqualTo(etcd.rights());
                    step(etcd, imported);
                }
            }
        });
    }

    private String describe() {
        return "replay: mvn -Pconformance -pl :conformance -am verify -Dtest=ImportedUsersTest"
                + " -Dsurefire.failIfNoSpecifiedTests=false -Dseed=" + seed + "\nafter " + history;
    }

    private void fill(List<Store> stores) {
        for (String user : List.of(ROOT, "ann", "bob")) {
            history.add(Call.of(
                    AuthGrpc.getUserAddMethod(),
                    AuthUserAddRequest.newBuilder()
                            .setName(user)
                            .setPassword(user)
                            .build()));
        }
        ROLES.forEach(role -> history.add(addRole(role)));
        history.addAll(List.of(grantRole(ROOT, ROOT), grantRole("ann", "r1"), grantRole("bob", "r2")));
        for (int i = 0; i < 80; i++) {
            history.add(random.nextInt(8) == 0 ? changeOfRoles() : grant(any(ROLES), permission(random.nextInt(4))));
        }
        history.add(Call.of(AuthGrpc.getAuthEnableMethod(), AuthEnableRequest.getDefaultInstance()));
        for (Store store : stores) {
            history.forEach(call -> call.on(store.client.channel()));
        }
    }

    private void step(Store etcd, Store imported) {
        String role = any(ROLES);
        Permission permission = permission(random.nextInt(3));
        Call<?, ?> revocation = Call.of(
                AuthGrpc.getRoleRevokePermissionMethod(),
                AuthRoleRevokePermissionRequest.newBuilder()
                        .setRole(role)
                        .setKey(permission.getKey())
                        .setRangeEnd(permission.getRangeEnd())
                        .build());
        int draw = random.nextInt(10);
        Call<?, ?> call = draw == 0 ? changeOfRoles() : draw < 7 ? revocation : grant(role, permission);
        history.add(call);
        // A member has revoked the permissions of an unknown type, and its grant replaces all copies of the range.
        if (draw >= 7 || etcd.hasOnlyUnknown(role, permission)) {
            etcd.as(ROOT, revocation);
        }
        Outcome expected = etcd.as(ROOT, call);
        Outcome actual = imported.as(ROOT, call);
        assertThat(List.of(actual.code(), actual.text()))
                .as(this::describe)
                .isEqualTo(List.of(expected.code(), expected.text()));
    }

    private String any(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private Permission permission(int type) {
        String[] range = any(RANGES).split("-", -1);
        return Permission.newBuilder()
                .setPermTypeValue(type)
                .setKey(ByteString.copyFromUtf8(range[0]))
                .setRangeEnd(ByteString.copyFromUtf8(range[1]))
                .build();
    }

    private Call<?, ?> changeOfRoles() {
        return switch (random.nextInt(8)) {
            case 0 ->
                Call.of(
                        AuthGrpc.getRoleDeleteMethod(),
                        AuthRoleDeleteRequest.newBuilder().setRole(any(ROLES)).build());
            case 1, 2 -> addRole(any(ROLES));
            case 3 ->
                Call.of(
                        AuthGrpc.getUserRevokeRoleMethod(),
                        AuthUserRevokeRoleRequest.newBuilder()
                                .setName(any(USERS))
                                .setRole(any(ROLES))
                                .build());
            default -> grantRole(any(USERS), any(ROLES));
        };
    }

    private static Call<?, ?> addRole(String role) {
        return Call.of(
                AuthGrpc.getRoleAddMethod(),
                AuthRoleAddRequest.newBuilder().setName(role).build());
    }

    private static Call<?, ?> grantRole(String user, String role) {
        return Call.of(
                AuthGrpc.getUserGrantRoleMethod(),
                AuthUserGrantRoleRequest.newBuilder()
                        .setUser(user)
                        .setRole(role)
                        .build());
    }

    private static Call<?, ?> grant(String role, Permission permission) {
        return Call.of(
                AuthGrpc.getRoleGrantPermissionMethod(),
                AuthRoleGrantPermissionRequest.newBuilder()
                        .setName(role)
                        .setPerm(permission)
                        .build());
    }

    private static Call<?, ?> put(String key) {
        return Call.of(
                KVGrpc.getPutMethod(),
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
    }

    private static final class Store implements AutoCloseable {
        final ServerProcess server = ServerProcess.launch(ServerKind.ETCD, "--bcrypt-cost=4", "--auth-token-ttl=3600");
        EtcdClient client = server.connect();
        private final Map<String, Metadata> tokens = new HashMap<>();

        Store() throws IOException {}

        void restart() throws IOException {
            client.close();
            server.stop();
            server.start();
            client = server.connect();
            tokens.clear();
        }

        Outcome as(String user, Call<?, ?> call) {
            Metadata headers = tokens.computeIfAbsent(user, this::logIn);
            return call.on(
                    ClientInterceptors.intercept(client.channel(), MetadataUtils.newAttachHeadersInterceptor(headers)));
        }

        private Metadata logIn(String user) {
            AuthenticateResponse login = client.auth()
                    .authenticate(AuthenticateRequest.newBuilder()
                            .setName(user)
                            .setPassword(user)
                            .build());
            Metadata headers = new Metadata();
            headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), login.getToken());
            return headers;
        }

        boolean hasOnlyUnknown(String role, Permission range) {
            Outcome outcome = as(
                    ROOT,
                    Call.of(
                            AuthGrpc.getRoleGetMethod(),
                            AuthRoleGetRequest.newBuilder().setRole(role).build()));
            return outcome.response() instanceof AuthRoleGetResponse found
                    && found.getPermList().stream()
                            .filter(copy -> copy.getKey().equals(range.getKey())
                                    && copy.getRangeEnd().equals(range.getRangeEnd()))
                            .allMatch(copy -> copy.getPermType() == Permission.Type.UNRECOGNIZED);
        }

        List<String> rights() {
            List<String> rights = new ArrayList<>();
            for (String user : USERS) {
                for (String key : KEYS) {
                    RangeRequest get = RangeRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8(key))
                            .build();
                    Status.Code read =
                            as(user, Call.of(KVGrpc.getRangeMethod(), get)).code();
                    rights.add(user + " " + key + ": read " + read + ", write "
                            + as(user, put(key)).code());
                }
            }
            return rights;
        }

        @Override
        public void close() {
            client.close();
            server.close();
        }
    }
}

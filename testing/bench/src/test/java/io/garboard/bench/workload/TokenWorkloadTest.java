package io.garboard.bench.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.garboard.bench.load.ProcessUsage;
import io.garboard.bench.server.Servers;
import io.garboard.bench.wire.Guard;
import io.garboard.bench.wire.TestServer;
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
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TokenWorkloadTest {

    private final AtomicBoolean hasRoot = new AtomicBoolean();
    private volatile boolean enabled;
    private volatile String password = "";
    private final AtomicBoolean failsLogIn = new AtomicBoolean();
    private volatile boolean failsGrant;

    @Test
    void leavesNoUserBehind() throws IOException {
        run(null);
        assertThat(hasRoot).isFalse();
        assertThat(enabled).isFalse();
    }

    @Test
    void thePasswordCannotBeGuessed() throws IOException {
        run(null);
        assertThat(password).hasSizeGreaterThan(20);
    }

    @Test
    void aFailedLoginLeavesNoUserBehind() {
        failsLogIn.set(true);
        assertThatThrownBy(() -> run(null)).hasMessageContaining("AUTHENTICATE");
        assertThat(hasRoot).isFalse();
        assertThat(enabled).isFalse();
    }

    @Test
    void aFailedGrantLeavesNoUserBehind() {
        failsGrant = true;
        assertThatThrownBy(() -> run(null)).hasMessageContaining("USER_GRANT_ROLE");
        assertThat(hasRoot).isFalse();
    }

    @Test
    void runsOnAServerThatWasStartedWithUsers() throws IOException {
        hasRoot.set(true);
        enabled = true;
        run("token");
    }

    @Test
    void keepsARootUserThatItDidNotAdd() {
        hasRoot.set(true);
        assertThatThrownBy(() -> run(null)).hasMessageContaining("USER_ADD");
        assertThat(hasRoot).isTrue();
    }

    private void run(@Nullable String token) throws IOException {
        try (TestServer server = new TestServer(new Auth(), new TestServer.Kv())) {
            Session session = new Session(
                    new Running(List.of(server.address()), null, token, ProcessUsage.UNKNOWN, 0),
                    1,
                    8,
                    1_000_000,
                    1_000_000,
                    1,
                    1,
                    Guard.NONE);
            assertThat(new TokenWorkload().run(session)).hasSize(20);
        }
    }

    private record Running(
            List<InetSocketAddress> addresses,
            @Nullable SSLContext tls,
            @Nullable String token,
            ProcessUsage usage,
            long readyNanos)
            implements Servers {
        @Override
        public void restart() {}

        @Override
        public void close() {}
    }

    private final class Auth extends AuthGrpc.AuthImplBase {
        @Override
        public void userAdd(AuthUserAddRequest request, StreamObserver<AuthUserAddResponse> responses) {
            password = request.getPassword();
            respond(!hasRoot.getAndSet(true), responses, AuthUserAddResponse.getDefaultInstance());
        }

        @Override
        public void userDelete(AuthUserDeleteRequest request, StreamObserver<AuthUserDeleteResponse> responses) {
            respond(!enabled && hasRoot.getAndSet(false), responses, AuthUserDeleteResponse.getDefaultInstance());
        }

        @Override
        public void userGrantRole(
                AuthUserGrantRoleRequest request, StreamObserver<AuthUserGrantRoleResponse> responses) {
            respond(!failsGrant, responses, AuthUserGrantRoleResponse.getDefaultInstance());
        }

        @Override
        public void authEnable(AuthEnableRequest request, StreamObserver<AuthEnableResponse> responses) {
            enabled = true;
            respond(true, responses, AuthEnableResponse.getDefaultInstance());
        }

        @Override
        public void authDisable(AuthDisableRequest request, StreamObserver<AuthDisableResponse> responses) {
            enabled = false;
            respond(true, responses, AuthDisableResponse.getDefaultInstance());
        }

        @Override
        public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> responses) {
            respond(
                    enabled && !failsLogIn.getAndSet(false),
                    responses,
                    AuthenticateResponse.newBuilder().setToken("token").build());
        }
    }

    private static <T> void respond(boolean allowed, StreamObserver<T> responses, T response) {
        if (allowed) {
            responses.onNext(response);
            responses.onCompleted();
        } else {
            responses.onError(Status.FAILED_PRECONDITION.asRuntimeException());
        }
    }
}

package io.garboard.bench.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.garboard.bench.wire.TestServer;
import io.garboard.etcd.rpc.AuthGrpc;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;

class ProbeTest {

    @Test
    void logsInToAMemberThatRequiresAToken() throws Exception {
        try (TestServer server =
                new TestServer(builder -> builder.http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                        .service(GrpcService.builder().addService(new Auth()).build())
                        .decorator(
                                "/etcdserverpb.KV/Range",
                                (service, context, request) -> request.headers().contains("token", "valid")
                                        ? service.serve(context, request)
                                        : HttpResponse.of(ResponseHeaders.of(HttpStatus.OK, "grpc-status", "3"))))) {
            assertThat(Probe.isServing(server.address(), null, false)).isFalse();
            assertThat(Probe.isServing(server.address(), null, true)).isTrue();
        }
    }

    private static final class Auth extends AuthGrpc.AuthImplBase {
        @Override
        public void authenticate(AuthenticateRequest request, StreamObserver<AuthenticateResponse> responses) {
            responses.onNext(AuthenticateResponse.newBuilder().setToken("valid").build());
            responses.onCompleted();
        }
    }
}

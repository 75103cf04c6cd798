package io.garboard.bench.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.bench.wire.TestServer;
import io.garboard.etcd.rpc.AuthGrpc;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.KVGrpc;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;

class ProbeTest {

    @Test
    void logsInToAMemberThatRequiresAToken() throws Exception {
        try (TestServer server = new TestServer(new Auth(), new Kv())) {
            assertThat(Probe.isServing(server.address(), null, false)).isFalse();
            assertThat(Probe.isServing(server.address(), null, true)).isTrue();
        }
    }

    private static final class Kv extends KVGrpc.KVImplBase {
        @Override
        public void range(RangeRequest request, StreamObserver<RangeResponse> responses) {
            if ("valid".equals(TestServer.token())) {
                responses.onNext(RangeResponse.getDefaultInstance());
                responses.onCompleted();
            } else {
                responses.onError(Status.INVALID_ARGUMENT.asRuntimeException());
            }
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

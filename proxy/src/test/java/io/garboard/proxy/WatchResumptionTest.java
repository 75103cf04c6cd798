package io.garboard.proxy;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.AuthGrpc.AuthFutureStub;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc.WatchStub;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What etcd's Go client meets when it resumes a watch during a rolling restart. */
final class WatchResumptionTest {

    private final RunningProxy proxy = new RunningProxy();

    @AfterEach
    void stop() {
        proxy.close();
    }

    private Future<AuthenticateResponse> authenticate() {
        return proxy.client(AuthFutureStub.class, client -> client.addHeader("hasleader", "true"))
                .authenticate(AuthenticateRequest.getDefaultInstance());
    }

    private static void assertUnavailable(Future<?> call, String text) {
        assertThatThrownBy(() -> call.get(90, SECONDS)).hasMessageEndingWith("UNAVAILABLE: " + text);
    }

    @Test
    void aDrainingMemberGivesNoTokenAndATextThatClientsRetry() throws Exception {
        CompletableFuture<ResponseCallback<AuthenticateResponse>> arrived = new CompletableFuture<>();
        proxy.member.authenticate = arrived::complete;
        Future<?> underWay = authenticate();
        ResponseCallback<AuthenticateResponse> answer = arrived.get(90, SECONDS);
        assertThat(proxy.server.drain(1)).isFalse();
        answer.succeed(AuthenticateResponse.getDefaultInstance());

        assertUnavailable(underWay, "etcdserver: server stopped; try again");
        assertUnavailable(authenticate(), "etcdserver: server stopped; try again");
    }

    @Test
    void aLeaderChangeDuringAuthenticateIsRetried() {
        proxy.member.authenticate = callback -> callback.fail(EtcdError.LEADER_CHANGED);
        assertUnavailable(authenticate(), "etcdserver: leader changed; try again");
    }

    /** Otherwise the write that caused the login fails. */
    @Test
    void theGoClientRepeatsALoginThatMeetsARestart() throws Exception {
        AuthFutureStub go = proxy.client(AuthFutureStub.class, client -> client.addHeader("client-api-version", "3.5"));
        proxy.member.authenticate = callback -> callback.fail(EtcdError.LEADER_CHANGED);
        assertUnavailable(
                go.authenticate(AuthenticateRequest.getDefaultInstance()), "there is no connection available");

        assertThat(proxy.server.drain(90_000)).isTrue();
        assertUnavailable(
                go.authenticate(AuthenticateRequest.getDefaultInstance()), "there is no connection available");
    }

    @Test
    void anElectionIsWaitedFor() throws Exception {
        proxy.member.authenticate = callback -> callback.succeed(AuthenticateResponse.getDefaultInstance());
        proxy.member.leaderlessLooks.set(2);
        assertThat(authenticate().get(90, SECONDS)).isNotNull();

        proxy.member.leaderlessLooks.set(2);
        Collected<WatchResponse> responses = new Collected<>();
        proxy.client(WatchStub.class, client -> client.addHeader("hasleader", "true"))
                .watch(responses)
                .onNext(WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")))
                        .build());
        assertThat(responses.take().getCreated()).isTrue();
    }

    @Test
    void aLastingLackOfALeaderKeepsEtcdsText() {
        proxy.member.leaderKnown = false;
        assertUnavailable(authenticate(), "etcdserver: no leader");
    }
}

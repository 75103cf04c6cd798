package io.garboard.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.client.RefusedStreamException;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.Eventually;
import io.garboard.etcd.rpc.AuthGrpc.AuthStub;
import io.garboard.etcd.rpc.AuthenticateRequest;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.KVGrpc.KVStub;
import io.garboard.etcd.rpc.LeaseGrpc.LeaseStub;
import io.garboard.etcd.rpc.LeaseKeepAliveRequest;
import io.garboard.etcd.rpc.LeaseKeepAliveResponse;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeStreamResponse;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc.WatchStub;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which streams leave a sick member, and which stay. */
final class StreamFailoverTest {

    private static final String HUNG = "WAL fsync is stalled";
    private static final String NO_LEADER = EtcdError.NO_LEADER.text();
    private static final ByteString KEY = ByteString.copyFromUtf8("a");

    private final RunningProxy proxy = new RunningProxy(config -> config.electionTimeoutMillis(10));

    @AfterEach
    void stop() {
        proxy.close();
    }

    private <T> T goClient(Class<T> stub) {
        return proxy.client(stub, client -> client.addHeader("client-api-version", "3.7"));
    }

    private void loseLeader() {
        proxy.member.leaderKnown = false;
        proxy.member.unavailability = NO_LEADER;
    }

    private static Collected<WatchResponse> watch(WatchStub stub) {
        Collected<WatchResponse> responses = new Collected<>();
        stub.watch(responses)
                .onNext(WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
                        .build());
        return responses;
    }

    private static Status list(KVStub stub, boolean serializable) throws Exception {
        Collected<RangeStreamResponse> chunks = new Collected<>();
        stub.rangeStream(
                RangeRequest.newBuilder()
                        .setKey(KEY)
                        .setSerializable(serializable)
                        .build(),
                chunks);
        return chunks.end();
    }

    private static void assertSentAway(Status status, String reason) {
        assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(status.getDescription()).isEqualTo(reason + "; try another member");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aStalledMemberEndsAndRefusesWatchesUntilItRecovers(boolean fsync) throws Exception {
        String reason = fsync ? HUNG : EtcdError.TIMEOUT_APPLY_TOO_SLOW.text();
        WatchStub stub = proxy.client(WatchStub.class);
        Collected<WatchResponse> open = watch(stub);
        assertThat(open.take().getCreated()).isTrue();

        proxy.member.unavailability = reason;
        assertSentAway(open.end(), reason);
        Collected<WatchResponse> refused = watch(stub);
        assertSentAway(refused.end(), reason);
        assertThat(refused.waiting()).isZero();
        Eventually.holds("the stream is closed", proxy.member.watch().streams::isEmpty);

        proxy.member.unavailability = "";
        assertThat(watch(stub).take().getCreated()).isTrue();
    }

    @Test
    void aMemberWithoutALeaderTakesWatches() throws Exception {
        loseLeader();
        assertThat(watch(goClient(WatchStub.class)).take().getCreated()).isTrue();
    }

    @Test
    void linearizableRangeStreamsOfTheGoClientLeave() throws Exception {
        proxy.member.unavailability = HUNG;
        assertRefused();
        assertThat(list(goClient(KVStub.class), true).isOk()).isTrue();
        assertThat(list(proxy.client(KVStub.class), false).isOk()).isTrue();
    }

    /** REFUSED_STREAM is what makes a gRPC client repeat a call. */
    private void assertRefused() throws Exception {
        assertThat(list(goClient(KVStub.class), false).getCause()).hasRootCauseInstanceOf(RefusedStreamException.class);
    }

    @Test
    void aRangeStreamWaitsOutAnElection() throws Exception {
        try (RunningProxy patient = new RunningProxy(config -> config.electionTimeoutMillis(50_000))) {
            patient.member.leaderKnown = false;
            patient.member.unavailability = NO_LEADER;
            KVStub stub = patient.client(KVStub.class, client -> client.addHeader("client-api-version", "3.7"));
            assertThat(list(stub, false).isOk()).isTrue();
        }
    }

    @Test
    void aRangeStreamLeavesAMemberThatHasLostItsLeader() throws Exception {
        Collected<WatchResponse> needsLeader =
                watch(proxy.client(WatchStub.class, client -> client.addHeader("hasleader", "true")));
        assertThat(needsLeader.take().getCreated()).isTrue();
        loseLeader();
        assertThat(needsLeader.end().getDescription()).isEqualTo(NO_LEADER);

        assertRefused();
        assertThat(list(goClient(KVStub.class), true).isOk()).isTrue();
        assertThat(list(proxy.client(KVStub.class), false).isOk()).isTrue();

        proxy.member.leaderKnown = true;
        proxy.member.unavailability = "";
        assertThat(list(goClient(KVStub.class), false).isOk()).isTrue();
    }

    @Test
    void renewalsStayForAsLongAsTheMemberCanForwardThem() throws Exception {
        proxy.member.unavailability = HUNG;
        Collected<LeaseKeepAliveResponse> answers = new Collected<>();
        StreamObserver<LeaseKeepAliveRequest> requests =
                goClient(LeaseStub.class).leaseKeepAlive(answers);
        requests.onNext(LeaseKeepAliveRequest.newBuilder().setID(7).build());
        assertThat(answers.take().getID()).isEqualTo(7);

        proxy.member.leaderKnown = false;
        assertSentAway(answers.end(), HUNG);
    }

    @Test
    void aWatchThatResumesAuthenticatesElsewhere() throws Exception {
        proxy.member.unavailability = HUNG;
        Collected<AuthenticateResponse> answer = new Collected<>();
        goClient(AuthStub.class).authenticate(AuthenticateRequest.getDefaultInstance(), answer);
        assertThat(answer.end().getDescription()).isEqualTo("there is no connection available");
    }
}

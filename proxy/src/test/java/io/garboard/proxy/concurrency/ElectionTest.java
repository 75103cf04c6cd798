package io.garboard.proxy.concurrency;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.etcd.election.CampaignResponse;
import io.garboard.etcd.election.ElectionGrpc;
import io.garboard.etcd.election.LeaderKey;
import io.garboard.etcd.election.LeaderRequest;
import io.garboard.etcd.election.LeaderResponse;
import io.garboard.etcd.election.ProclaimRequest;
import io.garboard.etcd.election.ProclaimResponse;
import io.garboard.etcd.election.ResignRequest;
import io.garboard.etcd.election.ResignResponse;
import io.grpc.Status;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

final class ElectionTest {

    private final Scene scene = new Scene();
    private final SteppedMember member = scene.member;

    private TestCall<CampaignResponse> campaign(long lease, String value) {
        TestCall<CampaignResponse> call = scene.campaign(lease, value);
        scene.settle();
        return call;
    }

    private TestCall<ProclaimResponse> proclaim(LeaderKey leader, String value) {
        TestCall<ProclaimResponse> call = scene.call(
                ElectionGrpc.getProclaimMethod(),
                ProclaimRequest.newBuilder()
                        .setLeader(leader)
                        .setValue(ByteString.copyFromUtf8(value))
                        .build());
        scene.settle();
        return call;
    }

    private TestCall<ResignResponse> resign(LeaderKey leader) {
        TestCall<ResignResponse> call = scene.call(
                ElectionGrpc.getResignMethod(),
                ResignRequest.newBuilder().setLeader(leader).build());
        scene.settle();
        return call;
    }

    private TestCall<LeaderResponse> leader() {
        TestCall<LeaderResponse> call = scene.call(
                ElectionGrpc.getLeaderMethod(),
                LeaderRequest.newBuilder().setName(Scene.NAME).build());
        scene.settle();
        return call;
    }

    private static void assertFailed(TestCall<?> call, String text) {
        assertThat(call.status).isNotNull();
        assertThat(call.status.getCode()).isEqualTo(Status.Code.UNKNOWN);
        assertThat(call.status.getDescription()).isEqualTo(text);
    }

    private static List<String> valuesOf(TestCall<LeaderResponse> observer) {
        return observer.responses.stream()
                .map(response -> response.getKv().getValue().toStringUtf8())
                .toList();
    }

    @Test
    void campaignReturnsTheLeaderKey() {
        CampaignResponse elected = campaign(1, "a").response();
        assertThat(elected.getLeader())
                .isEqualTo(LeaderKey.newBuilder()
                        .setName(Scene.NAME)
                        .setKey(Scene.keyOf(1))
                        .setRev(2)
                        .setLease(1)
                        .build());
        assertThat(leader().response().getKv().getValue().toStringUtf8()).isEqualTo("a");
    }

    @Test
    void theLeaderMayChangeHisValueUntilHeResigns() {
        LeaderKey first = campaign(1, "a").response().getLeader();
        TestCall<CampaignResponse> second = campaign(2, "b");
        assertThat(proclaim(first, "a2").succeeded()).isTrue();
        assertThat(leader().response().getKv().getValue().toStringUtf8()).isEqualTo("a2");
        assertThat(resign(first).succeeded()).isTrue();
        assertThat(second.succeeded()).isTrue();
        assertFailed(proclaim(first, "a3"), "election: not leader");
        assertThat(resign(first).succeeded()).isTrue();
        assertThat(leader().response().getKv().getValue().toStringUtf8()).isEqualTo("b");
    }

    /** Whoever was elected again is not bound by what he did the first time. */
    @Test
    void anOldLeaderKeyDoesNotEndALaterLeadership() {
        LeaderKey first = campaign(1, "a").response().getLeader();
        resign(first);
        campaign(1, "again");
        resign(first);
        assertThat(leader().response().getKv().getValue().toStringUtf8()).isEqualTo("again");
    }

    @Test
    void repeatedCampaignUpdatesTheValue() {
        campaign(1, "a");
        TestCall<CampaignResponse> again = campaign(1, "b");
        assertThat(again.response().getLeader().getRev()).isEqualTo(2);
        assertThat(leader().response().getKv().getValue().toStringUtf8()).isEqualTo("b");
        assertThat(leader().response().getKv().getLease()).isEqualTo(1);
    }

    /** etcd tells him that he leads. */
    @Test
    void aCandidateWhoseLeaseHasEndedDoesNotLead() {
        LeaderKey first = campaign(1, "a").response().getLeader();
        TestCall<CampaignResponse> second = campaign(2, "b");
        member.expire(2);
        resign(first);
        assertFailed(second, "election: not leader");
    }

    @Test
    void missingLeaderOrLeaderFieldIsReported() {
        assertFailed(leader(), "election: no leader");
        assertFailed(
                scene.call(ElectionGrpc.getProclaimMethod(), ProclaimRequest.getDefaultInstance()),
                "\"leader\" field must be provided");
        assertFailed(
                scene.call(ElectionGrpc.getResignMethod(), ResignRequest.getDefaultInstance()),
                "\"leader\" field must be provided");
    }

    @Test
    void observersSeeEveryValueAndTheNextLeader() {
        TestCall<LeaderResponse> observer = scene.observe();
        scene.settle();
        assertThat(observer.responses).isEmpty();
        LeaderKey first = campaign(1, "a").response().getLeader();
        campaign(2, "b");
        proclaim(first, "a2");
        resign(first);
        assertThat(valuesOf(observer)).containsExactly("a", "a2", "b");
        assertThat(observer.responses)
                .extracting(response -> response.getHeader().getRevision())
                .containsExactly(2L, 4L, 5L);
        observer.giveUp();
        assertThat(member.openWatches).isZero();
    }

    @Test
    void slowObserverSkipsToTheCurrentLeader() {
        TestCall<LeaderResponse> observer = scene.observe();
        observer.ready = false;
        LeaderKey first = campaign(1, "a").response().getLeader();
        resign(first);
        campaign(2, "b");
        assertThat(observer.responses).isEmpty();
        observer.takeAgain();
        scene.settle();
        assertThat(valuesOf(observer)).last().isEqualTo("b");
    }

    @Test
    void observersOutliveAMissingLeaderOfTheCluster() {
        member.readFailure = EtcdError.NO_LEADER;
        TestCall<LeaderResponse> observer = scene.observe();
        campaign(1, "a");
        member.readFailure = null;
        scene.settleAfter(1_000);
        assertThat(valuesOf(observer)).containsExactly("a");
    }

    @Test
    void anObserverWhoseHistoryIsCompactedLooksAgain() {
        TestCall<LeaderResponse> observer = scene.observe();
        LeaderKey first = campaign(1, "a").response().getLeader();
        observer.ready = false;
        resign(first);
        campaign(2, "b");
        member.compact();
        observer.takeAgain();
        scene.settleAfter(1_000);
        assertThat(valuesOf(observer)).containsExactly("a", "b");
    }

    @Test
    void leaderAndObserveKeepTheTextOfAFailure() {
        member.readFailure = EtcdError.VALUE_UNREADABLE;
        member.failureText = "the reason";
        TestCall<LeaderResponse> leader = scene.call(
                ElectionGrpc.getLeaderMethod(),
                LeaderRequest.newBuilder().setName(Scene.NAME).build());
        TestCall<LeaderResponse> observer = scene.observe();
        scene.settle();
        assertThat(Objects.requireNonNull(leader.status).getDescription()).isEqualTo("the reason");
        assertThat(Objects.requireNonNull(observer.status).getDescription()).isEqualTo("the reason");
    }
}

package io.garboard.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.garboard.client.UpstreamConfig.User;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.Eventually;
import io.garboard.core.row.CopyMark;
import io.garboard.core.service.FenceAlarms;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AlarmType;
import io.garboard.etcd.rpc.KVGrpc.KVBlockingStub;
import io.garboard.etcd.rpc.KVGrpc.KVStub;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.PutResponse;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc.WatchStub;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import io.garboard.etcdproxy.takeover.Takeover;
import io.garboard.proxy.fake.FakeMember;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A proxy whose upstream is replaced, or about to be. */
final class UpstreamSuccessionTest {

    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final RangeRequest GET =
            RangeRequest.newBuilder().setKey(KEY).build();

    private static PutRequest put(ByteString key, ByteString value) {
        return PutRequest.newBuilder().setKey(key).setValue(value).build();
    }

    private static PutRequest put(String value) {
        return put(KEY, ByteString.copyFromUtf8(value));
    }

    private static void fence(FakeMember member) {
        member.raised = List.of(AlarmMember.newBuilder()
                .setMemberID(FenceAlarms.memberId(7))
                .setAlarm(AlarmType.CORRUPT)
                .build());
        member.kv.failure = EtcdError.CORRUPT;
    }

    private static void lower(FakeMember member) {
        member.raised = List.of();
        member.kv.failure = null;
    }

    private static void takeOver(RunningProxy successor) {
        KVBlockingStub kv = successor.client(KVBlockingStub.class);
        kv.put(put(Takeover.KEY, CopyMark.valueOf(FakeMember.CLUSTER_ID)));
    }

    /** A write that has certainly been refused, and waits. */
    private static Collected<PutResponse> refused(UpstreamChain proxy, FakeMember by) {
        by.kv.context = null;
        Collected<PutResponse> answer = new Collected<>();
        proxy.client(KVStub.class).put(put("late"), answer);
        Eventually.holds("it has been there", () -> by.kv.context != null);
        return answer;
    }

    @Test
    void writeRefusedByOldClusterGoesToTheSuccessor() throws Exception {
        try (RunningProxy old = new RunningProxy();
                RunningProxy next = new RunningProxy();
                UpstreamChain proxy = UpstreamChain.withSuccessor(old, next)) {
            Collected<WatchResponse> events = new Collected<>();
            StreamObserver<WatchRequest> watch = proxy.client(WatchStub.class).watch(events);
            watch.onNext(WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY))
                    .build());
            assertThat(events.take().getCreated()).isTrue();
            fence(old.member);
            Collected<PutResponse> late = refused(proxy, old.member);
            assertThat(late.hasEnded()).isFalse();
            takeOver(next);
            assertThat(late.take().getHeader().getRevision()).isEqualTo(3);
            assertThat(next.client(KVBlockingStub.class).range(GET).getKvs(0).getVersion())
                    .isEqualTo(1);
            // Clients begin it anew, where it was.
            assertThat(events.end().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        }
    }

    @Test
    void readInFlightDuringTakeoverIsRepeatedOnTheSuccessor() throws Exception {
        try (RunningProxy old = new RunningProxy();
                RunningProxy next = new RunningProxy();
                UpstreamChain proxy = UpstreamChain.withSuccessor(old, next)) {
            proxy.client(KVBlockingStub.class).put(put("old"));
            Queue<Runnable> held = new ConcurrentLinkedQueue<>();
            old.member.kv.executor = held::add;
            Collected<RangeResponse> answer = new Collected<>();
            proxy.client(KVStub.class).range(GET, answer);
            Eventually.holds("it is being read", () -> !held.isEmpty());
            old.member.kv.executor = Runnable::run;
            fence(old.member);
            takeOver(next);
            proxy.client(KVBlockingStub.class).put(put("new"));
            old.member.kv.failure = null;
            held.remove().run();
            assertThat(answer.take().getKvs(0).getValue().toStringUtf8()).isEqualTo("new");
        }
    }

    @Test
    void aTakeoverThatIsGivenUpIsNotNoticed() throws Exception {
        try (RunningProxy old = new RunningProxy();
                RunningProxy next = new RunningProxy();
                UpstreamChain proxy = UpstreamChain.withSuccessor(old, next)) {
            fence(old.member);
            Collected<PutResponse> late = refused(proxy, old.member);
            lower(old.member);
            assertThat(late.take().getHeader().getRevision()).isEqualTo(2);
            assertThat(next.client(KVBlockingStub.class).range(GET).getCount()).isZero();
        }
    }

    @Test
    void writeThatTimesOutAwaitingTakeoverIsNotApplied() throws Exception {
        try (RunningProxy old = new RunningProxy();
                RunningProxy next = new RunningProxy();
                UpstreamChain proxy = UpstreamChain.withSuccessor(old, next)) {
            fence(old.member);
            KVBlockingStub impatient = proxy.client(KVBlockingStub.class).withDeadlineAfter(300, TimeUnit.MILLISECONDS);
            assertThatThrownBy(() -> impatient.put(put("late"))).isInstanceOf(StatusRuntimeException.class);
            takeOver(next);
            KVBlockingStub kv = proxy.client(KVBlockingStub.class);
            // Nobody waited for the other one any more.
            assertThat(kv.put(put("next")).getHeader().getRevision()).isEqualTo(3);
        }
    }

    /** At the upstream's address there is the next cluster to come, which nobody may use yet. */
    @Test
    void aCopyIsNotTakenForTheUpstream() throws Exception {
        try (RunningProxy copy = new RunningProxy();
                RunningProxy used = new RunningProxy()) {
            copy.client(KVBlockingStub.class).put(put(CopyMark.KEY, CopyMark.valueOf(1)));
            used.client(KVBlockingStub.class).put(put(Takeover.KEY, CopyMark.valueOf(2)));
            try (UpstreamChain proxy = UpstreamChain.withSuccessor(copy, used)) {
                proxy.client(KVBlockingStub.class).put(put("a"));
                assertThat(used.client(KVBlockingStub.class).range(GET).getCount())
                        .isOne();
            }
        }
    }

    @Test
    void realCorruptionAlarmReachesTheClient() throws Exception {
        try (RunningProxy old = new RunningProxy();
                RunningProxy next = new RunningProxy();
                UpstreamChain proxy = UpstreamChain.withSuccessor(old, next)) {
            old.member.raised = List.of(AlarmMember.newBuilder()
                    .setMemberID(FakeMember.MEMBER_ID)
                    .setAlarm(AlarmType.CORRUPT)
                    .build());
            old.member.kv.failure = EtcdError.CORRUPT;
            assertThat(refused(proxy, old.member).end().getCode()).isEqualTo(Status.Code.DATA_LOSS);
        }
    }

    @Test
    void aRestartedProxyIgnoresAnUpstreamWhoseAlarmsWereDisarmed() throws Exception {
        try (RunningProxy old = new RunningProxy();
                RunningProxy next = new RunningProxy()) {
            old.client(KVBlockingStub.class).put(put(Takeover.SWITCHING_KEY, CopyMark.valueOf(FakeMember.CLUSTER_ID)));
            takeOver(next);
            next.client(KVBlockingStub.class).put(put("new"));

            try (UpstreamChain proxy = UpstreamChain.withSuccessor(old, next)) {
                assertThat(proxy.client(KVBlockingStub.class).range(GET).getCount())
                        .isOne();
            }
        }
    }

    /** A busy member, or a high {@code --bcrypt-cost}: the login takes longer than any check waits. */
    @Test
    void aSuccessorWhoseLoginIsSlowTakesOver() throws Exception {
        try (RunningProxy old = new RunningProxy();
                RunningProxy first = new RunningProxy();
                RunningProxy second = new RunningProxy()) {
            first.member.logInSlowly();
            second.member.logInSlowly();
            try (UpstreamChain proxy = proxyWithUser(old, first, second)) {
                takeOver(first);
                takeOver(second);
                old.server.stop();

                awaitWrite(proxy);
            }
        }
    }

    @Test
    @Timeout(120)
    void aSuccessorsMemberThatNeverEndsALoginIsPassedOver() throws Exception {
        try (RunningProxy old = new RunningProxy();
                RunningProxy stuck = new RunningProxy();
                RunningProxy well = new RunningProxy()) {
            stuck.member.requiresToken = true;
            stuck.member.authenticate = _ -> {};
            takeOver(well);
            old.server.stop();

            try (UpstreamChain proxy = proxyWithUser(old, stuck, well)) {
                awaitWrite(proxy);
                assertThat(well.client(KVBlockingStub.class).range(GET).getCount())
                        .isOne();
            }
        }
    }

    private static UpstreamChain proxyWithUser(RunningProxy old, RunningProxy... successor) throws Exception {
        User user = new User("root", "secret");
        return new UpstreamChain(UpstreamChain.clusterFor(user, old), UpstreamChain.clusterFor(user, successor));
    }

    private static void awaitWrite(UpstreamChain proxy) {
        KVBlockingStub kv = proxy.client(KVBlockingStub.class);
        Eventually.holds("the successor takes a write", () -> {
            try {
                return kv.withDeadlineAfter(5, TimeUnit.SECONDS).put(put("new")).hasHeader()
                        && proxy.upstream().hasLeader();
            } catch (StatusRuntimeException _) {
                return false;
            }
        });
    }

    @Test
    void aProxyThatStartsLaterNeedsTheSuccessorAlone() throws Exception {
        try (RunningProxy old = new RunningProxy();
                RunningProxy next = new RunningProxy()) {
            takeOver(next);
            old.server.stop();
            try (UpstreamChain proxy = UpstreamChain.withSuccessor(old, next)) {
                assertThat(proxy.client(KVBlockingStub.class)
                                .put(put("there"))
                                .getHeader()
                                .getRevision())
                        .isEqualTo(3);
            }
        }
    }
}

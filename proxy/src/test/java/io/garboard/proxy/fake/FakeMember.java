package io.garboard.proxy.fake;

import io.garboard.core.error.EtcdError;
import io.garboard.core.service.AuthService;
import io.garboard.core.service.Member;
import io.garboard.core.service.MemberMetrics;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.ResponseCallback;
import io.garboard.core.task.HeapBudget;
import io.garboard.etcd.rpc.AlarmMember;
import io.garboard.etcd.rpc.AuthenticateResponse;
import io.garboard.etcd.rpc.ResponseHeader;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/** A member in memory. Its parts are public so that a test can set the scene. Thread-safe. */
public final class FakeMember implements Member {

    public static final long CLUSTER_ID = 0x1234;
    public static final long MEMBER_ID = 0x5678;

    public final FakeKv kv = new FakeKv(this);
    public final FakeWatch watch = new FakeWatch(this);
    public final FakeLease lease = new FakeLease(this);
    public final FakeMaintenance maintenance = new FakeMaintenance(this);
    public final FakeCluster cluster = new FakeCluster(this);
    public volatile String clusterVersion = "3.7.0";
    public volatile boolean leaderKnown = true;
    /** For how many more looks an election lasts. */
    public final AtomicInteger leaderlessLooks = new AtomicInteger();

    public volatile Consumer<ResponseCallback<AuthenticateResponse>> authenticate =
            callback -> callback.fail(EtcdError.AUTH_NOT_ENABLED);
    /** Whether a proxy's own requests, for the status and the migration's keys, need a token. */
    public volatile boolean requiresToken;

    public volatile boolean learner;
    public volatile String unavailability = "";
    public volatile Map<String, Long> learnerPromotionsFailed = Map.of();
    public volatile List<AlarmMember> raised = List.of();

    private final HeapBudget heap = new HeapBudget(Runtime.getRuntime().maxMemory());

    /** From now on, a proxy needs a token for its own requests, and a login takes four seconds. */
    public void logInSlowly() {
        requiresToken = true;
        authenticate = callback -> CompletableFuture.delayedExecutor(4, TimeUnit.SECONDS)
                .execute(() -> callback.succeed(
                        AuthenticateResponse.newBuilder().setToken("token").build()));
    }

    boolean lacksToken(RequestContext context) {
        return requiresToken && context.credentials().token() == null;
    }

    @Override
    public HeapBudget heap() {
        return heap;
    }

    @Override
    public FakeKv kv() {
        return kv;
    }

    @Override
    public FakeWatch watch() {
        return watch;
    }

    @Override
    public FakeLease lease() {
        return lease;
    }

    @Override
    public FakeMaintenance maintenance() {
        return maintenance;
    }

    @Override
    public FakeCluster cluster() {
        return cluster;
    }

    @Override
    public AuthService auth() {
        return new FakeAuth(this);
    }

    @Override
    public MemberMetrics metrics() {
        return new FakeMetrics(this);
    }

    @Override
    public boolean hasLeader() {
        return leaderKnown && leaderlessLooks.getAndUpdate(left -> Math.max(0, left - 1)) == 0;
    }

    @Override
    public String unavailability() {
        return unavailability;
    }

    @Override
    public boolean fallsBehind() {
        return !unavailability.isEmpty() && !unavailability.equals(EtcdError.NO_LEADER.text());
    }

    @Override
    public boolean isLearner() {
        return learner;
    }

    @Override
    public String clusterVersion() {
        return clusterVersion;
    }

    @Override
    public List<AlarmMember> alarms() {
        return raised;
    }

    @Override
    public EtcdError timeoutCause(long waitedNanos) {
        return EtcdError.TIMEOUT;
    }

    @Override
    public ResponseHeader header() {
        return ResponseHeader.newBuilder()
                .setClusterId(CLUSTER_ID)
                .setMemberId(MEMBER_ID)
                .setRevision(kv.revision())
                .setRaftTerm(2)
                .build();
    }
}

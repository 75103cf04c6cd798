package io.garboard.proxy.concurrency;

import io.garboard.core.service.KvService;
import io.garboard.core.service.LeaseService;
import io.garboard.core.service.WatchService;
import io.garboard.core.task.ProcessThreads;
import io.garboard.etcd.election.CampaignResponse;
import io.garboard.etcd.election.ElectionGrpc;
import io.garboard.etcd.election.LeaderResponse;
import io.garboard.etcd.lock.LockGrpc;
import io.garboard.etcd.lock.LockResponse;
import io.garboard.proxy.call.Exchange.Opening;
import io.garboard.proxy.call.Methods;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

public final class ConcurrencyMethods {

    private ConcurrencyMethods() {}

    /**
     * Binds the Lock and Election methods, which are built on the given services.
     *
     * @param kv a KV service that also validates requests
     */
    public static void bind(Methods methods, KvService kv, WatchService watch, LeaseService lease) {
        bind(methods, kv, watch, lease, ProcessThreads.delayed(500, TimeUnit.MILLISECONDS));
    }

    /** @param afterPause runs the retries of {@link AbandonedKeys} after a delay */
    static void bind(Methods methods, KvService kv, WatchService watch, LeaseService lease, Executor afterPause) {
        Services services = new Services(kv, watch, lease, new AbandonedKeys(kv, afterPause));
        OwnerRequests requests = new OwnerRequests(kv);
        methods.stream(LockGrpc.getLockMethod(), (Opening<LockResponse> opening) -> new LockExchange(opening, services))
                .unary(LockGrpc.getUnlockMethod(), requests::unlock)
                .stream(
                        ElectionGrpc.getCampaignMethod(),
                        (Opening<CampaignResponse> opening) -> new CampaignExchange(opening, services))
                .stream(
                        ElectionGrpc.getObserveMethod(),
                        (Opening<LeaderResponse> opening) -> new ObserveExchange(opening, services))
                .unary(ElectionGrpc.getLeaderMethod(), requests::leader)
                .unary(ElectionGrpc.getProclaimMethod(), requests::proclaim)
                .unary(ElectionGrpc.getResignMethod(), requests::resign);
    }
}

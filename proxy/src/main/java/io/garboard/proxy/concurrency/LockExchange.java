package io.garboard.proxy.concurrency;

import io.garboard.etcd.lock.LockRequest;
import io.garboard.etcd.lock.LockResponse;
import io.garboard.etcd.rpc.ResponseHeader;
import io.grpc.Status;

/** One Lock call. The caller holds the lock for as long as the key in the response exists. */
final class LockExchange extends OwnershipExchange<LockRequest, LockResponse> {

    LockExchange(Opening<LockResponse> opening, Services services) {
        super(opening, services);
    }

    @Override
    protected void received(LockRequest request) {
        contend(new Contenders(request.getName()), request.getLease(), null);
    }

    @Override
    protected LockResponse ownerResponse(Claim claim, ResponseHeader now) {
        return LockResponse.newBuilder().setHeader(now).setKey(claim.key()).build();
    }

    @Override
    protected Status keyLostStatus() {
        return ConcurrencyErrors.SESSION_EXPIRED;
    }
}

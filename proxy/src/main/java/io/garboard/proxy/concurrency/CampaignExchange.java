package io.garboard.proxy.concurrency;

import io.garboard.etcd.election.CampaignRequest;
import io.garboard.etcd.election.CampaignResponse;
import io.garboard.etcd.election.LeaderKey;
import io.garboard.etcd.rpc.ResponseHeader;
import io.grpc.Status;

/** One Campaign call, which completes when the caller wins the election. */
final class CampaignExchange extends OwnershipExchange<CampaignRequest, CampaignResponse> {

    CampaignExchange(Opening<CampaignResponse> opening, Services services) {
        super(opening, services);
    }

    @Override
    protected void received(CampaignRequest request) {
        contend(new Contenders(request.getName()), request.getLease(), request.getValue());
    }

    @Override
    protected CampaignResponse ownerResponse(Claim claim, ResponseHeader now) {
        return CampaignResponse.newBuilder()
                .setHeader(claim.joined())
                .setLeader(LeaderKey.newBuilder()
                        .setName(claim.contenders().name())
                        .setKey(claim.key())
                        .setRev(claim.createRevision())
                        .setLease(claim.lease()))
                .build();
    }

    /** Returns "not leader" for a candidate whose key is gone, unlike etcd, which reports it as the leader. */
    @Override
    protected Status keyLostStatus() {
        return ConcurrencyErrors.NOT_LEADER;
    }
}

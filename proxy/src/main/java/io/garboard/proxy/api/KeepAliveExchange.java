package io.garboard.proxy.api;

import io.garboard.core.service.LeaseService;
import io.garboard.etcd.rpc.LeaseKeepAliveRequest;
import io.garboard.etcd.rpc.LeaseKeepAliveResponse;
import io.garboard.proxy.call.GrpcErrors;
import io.garboard.proxy.call.StreamExchange;
import io.grpc.Status;

/**
 * One LeaseKeepAlive stream. Renewals are served one at a time: the next request is read only after the last response
 * is sent and the stream is writable, so nothing piles up. An error ends the stream, as in etcd.
 */
final class KeepAliveExchange extends StreamExchange<LeaseKeepAliveRequest, LeaseKeepAliveResponse> {

    private final LeaseService lease;
    private boolean renewing;
    private boolean complete;
    private boolean waitingForRoom;

    KeepAliveExchange(Opening<LeaseKeepAliveResponse> opening, LeaseService lease) {
        super(opening);
        this.lease = lease;
    }

    /**
     * Returns true only if the member has long had no leader. A member with a stalled disk still forwards renewals, and
     * may be the only endpoint that keeps the lease alive.
     */
    @Override
    protected boolean needsAnotherMember() {
        return shouldFailOverForLeader();
    }

    /** JSON clients renew with one POST, and Patroni gives up its lock if that returns an error. */
    @Override
    protected boolean isFinite() {
        return hasFixedLength();
    }

    @Override
    protected void received(LeaseKeepAliveRequest request) {
        renewing = true;
        ask(
                lease::keepAlive,
                request,
                this::respond,
                (error, text) -> end(GrpcErrors.status(error).withDescription(text)));
    }

    private void respond(LeaseKeepAliveResponse response) {
        if (!isOpen()) {
            return;
        }
        renewing = false;
        send(response);
        if (complete) {
            end(Status.OK);
        } else if (isReady()) {
            receiveNext();
        } else {
            waitingForRoom = true;
        }
    }

    @Override
    protected void ready() {
        if (waitingForRoom) {
            waitingForRoom = false;
            receiveNext();
        }
    }

    @Override
    public void halfClosed() {
        complete = true;
        if (!renewing) {
            end(Status.OK);
        }
    }
}

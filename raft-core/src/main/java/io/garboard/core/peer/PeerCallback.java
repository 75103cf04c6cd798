package io.garboard.core.peer;

import io.garboard.core.peer.wire.PeerResponse;

/** Receives a peer call's outcome. Exactly one method is called, once, on any thread. Must not block or throw. */
public interface PeerCallback {

    /** Called with the peer's response, which may carry an error. */
    void respond(PeerResponse response);

    /** Called if the request got no response. */
    void fail(PeerFailure failure);
}

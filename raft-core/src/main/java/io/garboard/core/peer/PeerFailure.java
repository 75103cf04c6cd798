package io.garboard.core.peer;

/** The reason why a call to a peer got no response. */
public enum PeerFailure {
    /** The request was never sent: the peer is unknown, is not connected, or has too much queued already. */
    UNREACHABLE(true),
    /** The peer refused the request unread: it is in another cluster, has another member ID, or is not ready. */
    REFUSED(true),
    TIMEOUT(false),
    /** The request was sent, but then the connection broke or the peer returned a server error. */
    CONNECTION_LOST(false);

    private final boolean notExecuted;

    PeerFailure(boolean notExecuted) {
        this.notExecuted = notExecuted;
    }

    /** Returns true if the peer has certainly not executed the request, and false if that is unknown. */
    public boolean isNotExecuted() {
        return notExecuted;
    }
}

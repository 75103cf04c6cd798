package io.garboard.proxy.peer;

import io.garboard.core.raft.Message;

/** The streams to a peer. Each has its own connection, so that heartbeats never queue behind large entries. */
enum StreamKind {
    /** Carries votes, heartbeats, responses and read index requests. */
    CONTROL("control"),
    /** Carries append requests, forwarded proposals and commit notices. */
    BULK("bulk");

    private final String path;

    StreamKind(String name) {
        this.path = PeerProtocol.MESSAGES + name;
    }

    String path() {
        return path;
    }

    static StreamKind of(Message message) {
        // A commit notice uses the bulk stream, so that it cannot overtake the entries that it commits.
        return message instanceof Message.AppendRequest
                        || message instanceof Message.ProposeRequest
                        || message instanceof Message.CommitNotice
                ? BULK
                : CONTROL;
    }
}

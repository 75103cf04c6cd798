package io.garboard.core.node;

import io.garboard.core.raft.RaftPosition;
import java.io.IOException;

/** Asks peers for an upper bound on the votes and acknowledgements that a member lost with its WAL's tail. */
@FunctionalInterface
public interface PeerPositions {

    PeerPositions NONE = () -> {
        throw new IOException("there is no other member to ask");
    };

    /** Returns the highest term and last log position of all peers. Blocks, and throws if any does not respond. */
    RaftPosition highest() throws IOException;
}

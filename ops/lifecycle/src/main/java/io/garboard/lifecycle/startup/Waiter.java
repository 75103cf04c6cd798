package io.garboard.lifecycle.startup;

import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.lifecycle.selfmanaged.Waiting;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A part of a start that depends on the other members. The caller tries {@link #next} without asking them, and then alternates {@link
 * #targets} and {@link #next}, while its peer port answers with {@link #status}. Confined to one thread, except where noted.
 */
public interface Waiter<T> {

    /**
     * Null while the member has to wait. Blocks during a restore or an import.
     *
     * @param survey null before the peer listener is open: an ordinary restart needs no answer from anybody
     */
    @Nullable
    T next(@Nullable Survey survey) throws IOException;

    /** The peer URLs to ask for the next step. */
    List<List<String>> targets();

    /** What this member answers. Any thread. */
    ManagedStatus status();

    /** Null if it waits for nothing yet. Any thread. */
    @Nullable
    Waiting waiting();

    /**
     * A running member has called, or the peer listener has just opened. Any thread.
     *
     * @param peerUrls of the caller; empty if they are unknown
     */
    default void contacted(List<String> peerUrls) {}

    /** The peer URLs at which this member asks to be added; empty unless it does, and no list would tell the leader. */
    default List<String> joinRequest() {
        return List.of();
    }
}

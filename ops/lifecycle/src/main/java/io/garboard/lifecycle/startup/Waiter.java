package io.garboard.lifecycle.startup;

import io.garboard.core.peer.Survey;
import io.garboard.core.peer.wire.ManagedStatus;
import io.garboard.lifecycle.selfmanaged.Waiting;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A phase of a member's start that depends on its peers. Confined to one thread, except where noted. */
public interface Waiter<T> {

    /**
     * Returns the phase's result, or null while the member must wait. Blocks during a restore or an import.
     *
     * @param survey the peers' responses; null before the peer listener is open, as an ordinary restart needs none
     */
    @Nullable
    T next(@Nullable Survey survey) throws IOException;

    /** Returns the peer URLs to poll before the next call of {@link #next}. */
    List<List<String>> targets();

    /** Returns the status that this member reports to its peers. Thread-safe. */
    ManagedStatus status();

    /** Returns what the member is waiting for, or null if it is not waiting yet. Thread-safe. */
    @Nullable
    Waiting waiting();

    /**
     * Called when a running member contacts this one, and when the peer listener opens. Thread-safe.
     *
     * @param peerUrls the peer URLs of the calling member; empty if they are unknown
     */
    default void contacted(List<String> peerUrls) {}

    /** Returns this member's peer URLs if it asks to join a cluster that another tool manages; otherwise empty. */
    default List<String> joinRequest() {
        return List.of();
    }
}

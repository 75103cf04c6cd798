package io.garboard.core.node;

import com.google.protobuf.CodedOutputStream;
import io.garboard.core.error.EtcdError;
import java.io.IOException;

/**
 * A command on its way into the log, with its caller.
 *
 * <p>Exactly one outcome: either the state machine meets this very object in {@link CommittedEntry#attachment()} and
 * completes it, or {@link #fail} is called, once.
 */
public interface Proposal {

    /**
     * Its turn has come to go into the log, or on to the leader. Called on the raft loop, once.
     *
     * @return false if nobody waits for it any more: then it is dropped, and fails with {@link EtcdError#REQUEST_CANCELED}
     */
    boolean begin();

    /** Whether its caller still waits. Asked before it is proposed again. */
    default boolean isAwaited() {
        return true;
    }

    /** Whether it passes the others that are queued. */
    default boolean isUrgent() {
        return false;
    }

    /** The length of what {@link #encode} writes. Called more than once, so remember it. */
    int encodedSize();

    /** Writes the command, exactly {@link #encodedSize} bytes, into the entry. Called on the raft loop,
     * more than once if the leader did not take it. */
    void encode(CodedOutputStream output) throws IOException;

    /**
     * It was not applied on this member's behalf. With {@link EtcdError#TOO_MANY_REQUESTS}, {@link EtcdError#NO_LEADER}
     * and {@link EtcdError#REQUEST_CANCELED} it never will be; with {@link EtcdError#STOPPED}, {@link
     * EtcdError#TIMEOUT} and {@link EtcdError#LEADER_CHANGED} it may have been, or may yet be. Called from the caller's
     * thread or a loop; must not block or throw.
     */
    void fail(EtcdError error);
}

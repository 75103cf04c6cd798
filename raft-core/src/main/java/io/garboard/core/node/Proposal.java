package io.garboard.core.node;

import com.google.protobuf.CodedOutputStream;
import io.garboard.core.error.EtcdError;
import java.io.IOException;

/**
 * A command to be appended to the Raft log, together with its waiting caller.
 *
 * <p>It has exactly one outcome: either the state machine finds this object in {@link CommittedEntry#attachment()} and
 * completes it, or {@link #fail} is called, once.
 */
public interface Proposal {

    /**
     * Called once, on the Raft loop, just before the proposal is first appended or forwarded to the leader.
     *
     * @return false if the caller no longer waits; the proposal then fails with {@link EtcdError#REQUEST_CANCELED}
     */
    boolean begin();

    /** Returns whether the caller still waits. Checked before the proposal is retried. */
    default boolean isAwaited() {
        return true;
    }

    /** Returns whether this is a vital write, such as a Kubernetes Lease renewal, which overtakes queued ones. */
    default boolean isVital() {
        return false;
    }

    /** Returns the number of bytes that {@link #encode} writes. Called repeatedly, so cache the result. */
    int encodedSize();

    /** Writes the command, exactly {@link #encodedSize} bytes. Called on the Raft loop, and again on each retry. */
    void encode(CodedOutputStream output) throws IOException;

    /**
     * Fails the proposal. After {@link EtcdError#TOO_MANY_REQUESTS}, {@link EtcdError#NO_LEADER} or
     * {@link EtcdError#REQUEST_CANCELED}, the command is never applied. After {@link EtcdError#STOPPED},
     * {@link EtcdError#TIMEOUT} or {@link EtcdError#LEADER_CHANGED}, it may have been applied or may still be. Called
     * on the caller's thread or one of the node's loops; must not block or throw.
     */
    void fail(EtcdError error);
}

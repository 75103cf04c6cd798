package io.garboard.core.peer;

/** Receives the outcome of sending a snapshot. Called once, on any thread; must not block or throw. */
public interface SnapshotCallback {

    /** Called when the receiver has the whole snapshot and has verified it. */
    void delivered();

    /** Called if the snapshot was not delivered. The caller may retry. */
    void failed(String reason);
}

package io.garboard.core.member.state;

/** Notified when this member is removed from its cluster. */
@FunctionalInterface
public interface RemovalListener {

    /**
     * Reports a permanent removal: the member should be closed and not restarted. Called once, on a core loop; must not
     * block.
     *
     * @param reason for logging
     */
    void removed(String reason);
}

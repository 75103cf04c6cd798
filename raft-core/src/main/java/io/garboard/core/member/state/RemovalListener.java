package io.garboard.core.member.state;

/** Notified when this member must stop, as when it was removed from its cluster or has lost its data. */
@FunctionalInterface
public interface RemovalListener {

    /**
     * Reports that the member must be closed: it can no longer take part in its cluster, or, in self-managed mode,
     * needs a restart. May be called on any thread; must not block.
     *
     * @param reason for logging
     */
    void removed(String reason);
}

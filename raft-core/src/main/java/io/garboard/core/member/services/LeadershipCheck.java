package io.garboard.core.member.services;

import io.garboard.core.member.state.Proposals;
import io.garboard.core.node.Leadership;
import io.garboard.core.node.Node;
import io.garboard.core.service.ResponseCallback;
import org.jspecify.annotations.Nullable;

/**
 * Confirms leadership for responses that bypass the log. After a term change, a process pause (a suspended VM, a long
 * GC) or a possible leadership transfer, another leader may exist, and neither the clock nor queued messages show it. A
 * read index, shared by all waiters, then confirms with a quorum. The result holds until the next such event.
 *
 * <p>Otherwise no check is needed: a partitioned leader steps down within an election timeout, and a new leader extends
 * every lease by that much. Like etcd's {@code ensureLeadership} (server/etcdserver/v3_server.go), which checks when
 * the last tick is three heartbeats old, except that a pause counts here even after it has ended. Thread-safe.
 */
final class LeadershipCheck {

    private record Confirmation(Leadership leadership, long pauses) {}

    private final Proposals proposals;
    private volatile @Nullable Confirmation last;

    LeadershipCheck(Proposals proposals) {
        this.proposals = proposals;
    }

    /**
     * Runs one of the two tasks, at once or after a read index. Fails the callback if the read index fails.
     *
     * @param leads run if this member has been the leader since the call
     * @param other run otherwise
     */
    void ensure(ResponseCallback<?> callback, Runnable leads, Runnable other) {
        Node node = proposals.node();
        Confirmation now = new Confirmation(node.leadership(), node.pauses());
        if (!now.leadership.isLeader()) {
            other.run();
        } else if (now.pauses >= 0 && now.equals(last)) {
            leads.run();
        } else {
            proposals.readIndex(callback, () -> {
                if (node.leadership().equals(now.leadership)) {
                    last = now;
                    leads.run();
                } else {
                    other.run();
                }
            });
        }
    }
}

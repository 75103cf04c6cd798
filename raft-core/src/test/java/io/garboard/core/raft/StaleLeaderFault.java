package io.garboard.core.raft;

import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a leader and one companion in their term while the others elect a successor: their clocks stop, and messages from the
 * others are delayed. An ordinary partition rarely does this, since the leader steps down first.
 */
final class StaleLeaderFault {

    private final long leader;
    private final long companion;
    private final ArrayDeque<Message> delayed = new ArrayDeque<>();

    /** @param companion the leader itself for none */
    StaleLeaderFault(long leader, long companion) {
        this.leader = leader;
        this.companion = companion;
    }

    boolean affects(long memberId) {
        return memberId == leader || memberId == companion;
    }

    /** Whether a new message is lost. The heartbeats of the leader's reads would prevent an election. */
    boolean drops(Message message) {
        return affects(message.from()) && !affects(message.to());
    }

    /** Takes the messages from the others out of the network. */
    void delay(List<Message> network) {
        network.removeIf(message -> !affects(message.from()) && affects(message.to()) && delayed.add(message));
    }

    @Nullable
    Message releaseOldest() {
        return delayed.poll();
    }
}

package io.garboard.core.member;

import io.garboard.core.apply.Headers;
import io.garboard.core.lease.Lessor;
import io.garboard.core.member.state.MemberConfig;
import io.garboard.core.node.Leadership;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Promotes and demotes the lessor, since only the leader expires leases, and runs the tasks that need a leader, such as
 * publishing this member's attributes. Called on the apply loop.
 */
final class LeaderChangeHandler implements Leadership.Listener {

    private final long electionMillis;
    private final Headers headers;
    private final Lessor lessor;
    private volatile @Nullable Runnable leaderKnown;
    private volatile boolean hasLeader;
    private long leaseTerm;

    LeaderChangeHandler(MemberConfig config, Headers headers, Lessor lessor) {
        this.electionMillis = config.node().electionMillis();
        this.headers = headers;
        this.lessor = lessor;
    }

    /** Runs {@code task} whenever a leader becomes known, and now if there is one. Call it once the node runs. */
    void started(Runnable task) {
        // This and leadershipChanged() each write their field before reading the other's, so no election is missed.
        leaderKnown = task;
        if (hasLeader) {
            task.run();
        }
    }

    /** Starts expiring and renewing leases, now that this leader has applied the revocations of earlier terms. */
    @Override
    public void caughtUp() {
        lessor.promote(leaseTerm, Duration.ofMillis(electionMillis));
    }

    @Override
    public void leadershipChanged(Leadership leadership) {
        headers.term(leadership.term());
        if (lessor.isPrimary() && (!leadership.isLeader() || leadership.term() != leaseTerm)) {
            lessor.demote();
        }
        leaseTerm = leadership.term();
        hasLeader = leadership.leaderId() != 0;
        Runnable task = leaderKnown;
        if (task != null && hasLeader) {
            task.run();
        }
    }
}

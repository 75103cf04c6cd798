package io.garboard.core.member.space;

import io.garboard.core.cluster.ClusterMember;
import io.garboard.core.member.peers.PeerPoll;
import io.garboard.core.peer.PeerNetwork;
import io.garboard.core.peer.wire.PeerRequest;
import io.garboard.core.peer.wire.PeerVersionRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Lets members run automatic defragmentations and purges one at a time. A member announces its intent before it polls
 * the others, so of two that poll at once, at least one sees the other and backs off. Unreachable members are ignored.
 * Thread-safe.
 */
public final class DefragTurns {

    private static final long POLL_MILLIS = 2_000;
    private static final long BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final PeerRequest VERSION_REQUEST = PeerRequest.newBuilder()
            .setVersion(PeerVersionRequest.getDefaultInstance())
            .build();

    private final PeerNetwork network;
    private final Supplier<List<ClusterMember>> members;
    private final long memberId;
    private final BooleanSupplier defragmenting;
    private final LongSupplier nanoClock;
    private final AtomicBoolean claimed = new AtomicBoolean();
    private volatile long notBeforeNanos;

    /** @param defragmenting whether this member is defragmenting, automatically or on request */
    DefragTurns(
            PeerNetwork network,
            Supplier<List<ClusterMember>> members,
            long memberId,
            BooleanSupplier defragmenting,
            LongSupplier nanoClock) {
        this.network = network;
        this.members = members;
        this.memberId = memberId;
        this.defragmenting = defragmenting;
        this.nanoClock = nanoClock;
        this.notBeforeNanos = nanoClock.getAsLong();
    }

    /** Returns whether this member is defragmenting or intends to. Peers poll this value. */
    public boolean isBusy() {
        return claimed.get() || defragmenting.getAsBoolean();
    }

    /**
     * Runs {@code start} unless a member is defragmenting or about to, or this member is still backing off.
     * {@code start} must make {@code defragmenting} return true.
     */
    void tryStart(Runnable start) {
        if (nanoClock.getAsLong() - notBeforeNanos < 0
                || defragmenting.getAsBoolean()
                || !claimed.compareAndSet(false, true)) {
            return;
        }
        List<ClusterMember> others =
                members.get().stream().filter(member -> member.id() != memberId).toList();
        PeerPoll.ask(network, others, VERSION_REQUEST, POLL_MILLIS, responses -> {
            if (responses.values().stream()
                    .anyMatch(response -> response.getVersion().getDefragmenting())) {
                // The backoff differs per member, so that a collision does not repeat.
                long rank =
                        others.stream().filter(member -> member.id() < memberId).count();
                notBeforeNanos = nanoClock.getAsLong() + (1 + rank) * BACKOFF_NANOS;
            } else {
                start.run();
            }
            claimed.set(false);
        });
    }
}

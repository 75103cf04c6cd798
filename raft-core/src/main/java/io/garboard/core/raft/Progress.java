package io.garboard.core.raft;

import io.garboard.core.raft.MemberProgress.State;
import java.util.ArrayDeque;

/**
 * The leader's view of one follower's log.
 *
 * <p>In {@code PROBE}, the leader does not know where the logs match, and sends one message at a time. In
 * {@code REPLICATE}, they match up to {@code match}, and messages are pipelined, bounded in number and bytes. In
 * {@code SNAPSHOT}, the leader no longer has the needed entries, and waits for the follower to report an installed
 * snapshot.
 *
 * <p>Invariant: {@code match < next}.
 */
final class Progress {

    /** An append request in flight. */
    private record Sent(long lastIndex, long bytes) {}

    private final int inflightMax;
    private final long inflightBytesMax;

    private long match;
    private long next;
    private State state = State.PROBE;
    /** Whether a probe is in flight. No more appends are sent until the follower responds to it or to a heartbeat. */
    private boolean probeSent;
    /** The unacknowledged append requests in state {@code REPLICATE}, oldest first. */
    private final ArrayDeque<Sent> inflight = new ArrayDeque<>();

    private long inflightBytes;

    /** The bytes of the appends that wait for the next {@link Ready}, resends included. */
    private long readyBytes;
    /** In state {@code SNAPSHOT}, whether the follower has the snapshot and is still processing it. */
    private boolean snapshotDelivered;

    private int ticksSinceDelivered;
    /** Whether the follower last reported that it is processing a snapshot, from this leader or an earlier one. */
    private boolean receivingSnapshot;
    /** Whether the follower has responded in the current election timeout interval. */
    private boolean recentlyActive;
    /** Whether the follower responded in the previous election timeout interval. */
    private boolean activeBefore;

    private long silentTicks;
    private boolean hasResendPermit = true;

    Progress(long next, int inflightMax, long inflightBytesMax) {
        this.next = next;
        this.inflightMax = inflightMax;
        this.inflightBytesMax = inflightBytesMax;
    }

    long match() {
        return match;
    }

    long next() {
        return next;
    }

    long silentTicks() {
        return silentTicks;
    }

    /** Returns true at most once per tick, to limit the rate of resends. */
    boolean takeResendPermit() {
        boolean had = hasResendPermit;
        hasResendPermit = false;
        return had;
    }

    void heardFrom() {
        silentTicks = 0;
        recentlyActive = true;
    }

    /** Returns whether the follower has responded in the current or the previous election timeout interval. */
    boolean isActive() {
        return recentlyActive || activeBefore;
    }

    void forgetActivity() {
        activeBefore = recentlyActive;
        recentlyActive = false;
    }

    State state() {
        return state;
    }

    boolean isProbing() {
        return state == State.PROBE;
    }

    /**
     * Falls back to probing, since messages in flight may be lost. The receiver of a snapshot may be restarting to load
     * it, so the leader goes on waiting, and learns from its next response whether the snapshot is lost.
     */
    void unreachable() {
        if (state == State.REPLICATE) {
            startProbing(match + 1);
        }
    }

    boolean maySend() {
        return switch (state) {
            case PROBE -> !probeSent;
            case REPLICATE -> inflight.size() < inflightMax && inflightBytes < inflightBytesMax;
            case SNAPSHOT -> false;
        };
    }

    /** Each response can reopen the window. So a burst of them, as after a pause, needs this limit of its own. */
    boolean fillsReady() {
        return readyBytes >= inflightBytesMax;
    }

    void readyTaken() {
        readyBytes = 0;
    }

    /** Records an append request with entries up to {@code lastIndex}, which is {@code next - 1} if it is empty. */
    void sent(long lastIndex, long bytes) {
        readyBytes += bytes;
        if (isProbing()) {
            probeSent = true;
        } else if (lastIndex >= next) {
            next = lastIndex + 1;
            inflight.addLast(new Sent(lastIndex, bytes));
            inflightBytes += bytes;
        }
    }

    // ---- snapshots ----

    /**
     * Pauses replication until the follower has installed a snapshot.
     *
     * @return whether a snapshot must be sent; false if the follower is already processing one
     */
    boolean awaitSnapshot() {
        state = State.SNAPSHOT;
        snapshotDelivered = receivingSnapshot;
        ticksSinceDelivered = 0;
        clearInflight();
        return !receivingSnapshot;
    }

    /** Records whether a snapshot was delivered. Falls back to probing if it was not. */
    void snapshotSent(boolean delivered, long logStart) {
        if (state != State.SNAPSHOT) {
            return;
        }
        if (delivered) {
            snapshotDelivered = true;
            ticksSinceDelivered = 0;
        } else {
            probeAfterSnapshot(logStart);
        }
    }

    /**
     * Probes whether the follower can catch up from the log, before another snapshot is sent. It may have installed a
     * snapshot without being able to report it, and would then decline any that is not newer.
     */
    private void probeAfterSnapshot(long logStart) {
        startProbing(Math.max(match + 1, logStart));
    }

    /** Returns whether the follower has a snapshot whose installation it has not reported yet. */
    boolean isSnapshotDelivered() {
        return state == State.SNAPSHOT && snapshotDelivered;
    }

    /** Counts a tick. Falls back to probing if a delivered snapshot is not installed within {@code timeoutTicks}. */
    void tick(int timeoutTicks, long logStart) {
        silentTicks++;
        hasResendPermit = true;
        if (isSnapshotDelivered() && ++ticksSinceDelivered >= timeoutTicks) {
            probeAfterSnapshot(logStart);
        }
    }

    // ---- responses ----

    /** Allows one more append after a heartbeat response, in case an earlier append was lost. */
    void resume() {
        probeSent = false;
        if (state == State.REPLICATE && !maySend()) {
            removeFirst();
        }
    }

    /**
     * Records that the follower has all entries up to {@code index}, and returns whether the match index advanced.
     *
     * @param logStart the first index in the leader's log
     */
    boolean accepted(long index, long logStart) {
        while (!inflight.isEmpty() && inflight.getFirst().lastIndex <= index) {
            removeFirst();
        }
        receivingSnapshot = false;
        boolean advanced = index > match;
        match = Math.max(match, index);
        next = Math.max(next, match + 1);
        boolean mayReplicate = state == State.SNAPSHOT ? match >= logStart - 1 : advanced || isProbing();
        if (mayReplicate) {
            next = state == State.SNAPSHOT ? match + 1 : next;
            state = State.REPLICATE;
            snapshotDelivered = false;
            probeSent = false;
        }
        return advanced;
    }

    /**
     * Records that the follower's log does not match at {@code rejectedIndex}, but may at {@code hintIndex} or below.
     *
     * @param busy whether the follower is processing a snapshot; if not, a delivered snapshot has failed
     * @return whether to send a new probe; false if the response is stale
     */
    boolean rejected(long rejectedIndex, long hintIndex, boolean busy, long logStart) {
        receivingSnapshot = busy;
        if (isSnapshotDelivered() && !busy) {
            probeAfterSnapshot(logStart);
            return true;
        }
        boolean stale = switch (state) {
            case PROBE -> rejectedIndex != next - 1;
            case REPLICATE -> rejectedIndex <= match;
            case SNAPSHOT -> true;
        };
        if (stale) {
            return false;
        }
        if (hintIndex < match) {
            // The follower has lost acknowledged entries. If this response is merely stale, the next one restores the
            // match index.
            match = 0;
        }
        startProbing(isProbing() ? Math.min(rejectedIndex, hintIndex + 1) : match + 1);
        return true;
    }

    private void startProbing(long from) {
        state = State.PROBE;
        snapshotDelivered = false;
        probeSent = false;
        clearInflight();
        next = Math.max(from, match + 1);
    }

    private void removeFirst() {
        inflightBytes -= inflight.removeFirst().bytes;
    }

    private void clearInflight() {
        inflight.clear();
        inflightBytes = 0;
    }
}

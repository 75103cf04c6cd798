package io.garboard.core.node;

import java.util.concurrent.TimeUnit;

/**
 * The configuration of a Raft node.
 *
 * @param heartbeatMillis the length of one tick ({@code --heartbeat-interval})
 * @param electionMillis {@code --election-timeout}
 * @param preVote {@code --pre-vote}
 * @param advancesFirstElection {@code --initial-election-tick-advance}
 */
public record NodeConfig(
        long clusterId,
        long memberId,
        long heartbeatMillis,
        long electionMillis,
        boolean preVote,
        boolean advancesFirstElection,
        Retention retention,
        Limits limits) {

    /**
     * Limits the WAL entries that are retained after the backend has made them durable.
     *
     * @param snapshotCount the number of such entries above which the WAL is truncated ({@code --snapshot-count})
     * @param catchUpEntries the number that a truncation keeps ({@code --snapshot-catchup-entries})
     * @param logBytesMax the WAL size above which it is truncated regardless of both counts
     */
    public record Retention(long snapshotCount, long catchUpEntries, long logBytesMax) {

        static final Retention DEFAULT = new Retention(10_000, 5_000, 320L << 20);

        public Retention {
            if (catchUpEntries < 0 || snapshotCount < 1) {
                throw new IllegalArgumentException("snapshotCount: " + snapshotCount + ", catchUpEntries: "
                        + catchUpEntries + " (expected: >= 1, >= 0)");
            }
        }
    }

    /**
     * The bounds of a node's queues. When they are full, further requests get {@code too many requests}.
     *
     * @param queued proposals that wait for the Raft loop
     * @param queuedReads reads that wait for a read index
     * @param batch commands in one entry; a larger command gets an entry of its own
     * @param uncommittedBytes the size of uncommitted proposals at which the Raft loop stops proposing
     * @param unapplied entries that are committed and not applied (5,000 in etcd)
     */
    public record Limits(Bound queued, int queuedReads, Bound batch, long uncommittedBytes, Bound unapplied) {

        public static final Limits DEFAULT = new Limits(
                new Bound(32_768, 128L << 20),
                32_768,
                new Bound(1000, 1 << 20),
                64L << 20,
                new Bound(5000, 128L << 20));

        /** A limit on both the number of items and their total size. */
        public record Bound(int count, long bytes) {}

        public Limits withQueued(int count, long bytes) {
            return new Limits(new Bound(count, bytes), queuedReads, batch, uncommittedBytes, unapplied);
        }
    }

    public NodeConfig {
        if (heartbeatMillis < 1 || electionMillis < 2 * heartbeatMillis) {
            throw new IllegalArgumentException("heartbeatMillis: " + heartbeatMillis + ", electionMillis: "
                    + electionMillis + " (expected: 1 <= heartbeat <= election / 2)");
        }
    }

    /** Returns a configuration with etcd's defaults. */
    public static NodeConfig of(long clusterId, long memberId) {
        return new NodeConfig(clusterId, memberId, 100, 1000, true, true, Retention.DEFAULT, Limits.DEFAULT);
    }

    public NodeConfig withTimes(long heartbeat, long election) {
        return new NodeConfig(
                clusterId, memberId, heartbeat, election, preVote, advancesFirstElection, retention, limits);
    }

    public NodeConfig withPreVote(boolean on) {
        return new NodeConfig(
                clusterId, memberId, heartbeatMillis, electionMillis, on, advancesFirstElection, retention, limits);
    }

    public NodeConfig withFirstElectionAdvanced(boolean on) {
        return new NodeConfig(clusterId, memberId, heartbeatMillis, electionMillis, preVote, on, retention, limits);
    }

    public NodeConfig withRetention(long snapshotCount, long catchUpEntries, long logBytesMax) {
        Retention changed = new Retention(snapshotCount, catchUpEntries, logBytesMax);
        return new NodeConfig(
                clusterId, memberId, heartbeatMillis, electionMillis, preVote, advancesFirstElection, changed, limits);
    }

    public NodeConfig withLimits(Limits changed) {
        return new NodeConfig(
                clusterId,
                memberId,
                heartbeatMillis,
                electionMillis,
                preVote,
                advancesFirstElection,
                retention,
                changed);
    }

    int electionTicks() {
        return (int) (electionMillis / heartbeatMillis);
    }

    long electionNanos() {
        return TimeUnit.MILLISECONDS.toNanos(electionMillis);
    }

    long tickNanos() {
        return TimeUnit.MILLISECONDS.toNanos(heartbeatMillis);
    }

    /** Returns whether this gap between ticks counts as a pause, by etcd's threshold for a stuck server. */
    boolean isPause(long nanos) {
        return nanos > 3 * tickNanos();
    }

    /** Returns the request timeout in ticks: 5 s plus two election timeouts, as in etcd. */
    int requestTicks() {
        return (int) ((5000 + 2 * electionMillis) / heartbeatMillis);
    }
}

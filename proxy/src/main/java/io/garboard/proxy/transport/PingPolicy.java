package io.garboard.proxy.transport;

import java.util.concurrent.TimeUnit;

/**
 * Detects ping floods. A ping that comes too soon after the previous one is a strike, and the third strike is a
 * violation. Sending data to the client resets the strikes. Confined to an event loop.
 *
 * <p>Source: gRPC's keepalive rules (proposal A8), as grpc-go enforces them for etcd.
 */
public final class PingPolicy {

    /**
     * The minimum interval between two pings.
     *
     * @param idleMillis the minimum interval while no stream is open
     */
    public record Pace(long millis, long idleMillis) {

        /** Returns the intervals for clients, which may ping only every two hours while no stream is open. */
        public static Pace ofClients(long minTimeMillis) {
            return new Pace(minTimeMillis, TimeUnit.HOURS.toMillis(2));
        }
    }

    private static final int MAX_STRIKES = 2;

    private final long minTimeNanos;
    private final long idleMinTimeNanos;
    private boolean pinged;
    private long lastPingNanos;
    private boolean sentData;
    private int strikes;

    PingPolicy(Pace pace) {
        this.minTimeNanos = TimeUnit.MILLISECONDS.toNanos(pace.millis());
        this.idleMinTimeNanos = TimeUnit.MILLISECONDS.toNanos(pace.idleMillis());
    }

    void sentData() {
        sentData = true;
    }

    /** Records a ping, and returns whether the client has pinged too often. */
    boolean isTooMany(long nowNanos, boolean streamsOpen) {
        boolean first = !pinged;
        long sinceLast = nowNanos - lastPingNanos;
        pinged = true;
        lastPingNanos = nowNanos;
        if (sentData || first) {
            sentData = false;
            strikes = 0;
            return false;
        }
        if (sinceLast < (streamsOpen ? minTimeNanos : idleMinTimeNanos)) {
            strikes++;
        }
        return strikes > MAX_STRIKES;
    }
}

package io.garboard.proxy.peer;

import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Decides which of a peer's URLs to dial next, and when. After a failed attempt the next URL is tried immediately. Once
 * all have failed, an exponential backoff with jitter applies. Confined to the network's event loop.
 */
final class ReconnectPolicy {

    private final PeerConfig.Timing timing;
    private final RandomGenerator jitter;
    private List<String> urls;
    private int next;
    private int failedInRound;
    private long pauseMillis;

    ReconnectPolicy(List<String> urls, PeerConfig.Timing timing, RandomGenerator jitter) {
        this.urls = urls;
        this.timing = timing;
        this.jitter = jitter;
        this.pauseMillis = timing.backoffMinMillis();
    }

    /** Sets the URLs for future attempts, and resets the backoff if they have changed. */
    void urls(List<String> changed) {
        if (!changed.equals(urls)) {
            urls = changed;
            next = 0;
            failedInRound = 0;
            pauseMillis = timing.backoffMinMillis();
        }
    }

    String url() {
        return urls.get(next);
    }

    void succeeded() {
        failedInRound = 0;
        pauseMillis = timing.backoffMinMillis();
    }

    /**
     * Records a failure, and selects the URL for the next attempt.
     *
     * @param wasUp whether the connection had been established; if so, the same URL is retried first
     * @return the delay before the next attempt, in milliseconds
     */
    long failed(boolean wasUp) {
        if (wasUp) {
            return withJitter(timing.backoffMinMillis());
        }
        next = (next + 1) % urls.size();
        failedInRound++;
        if (failedInRound < urls.size()) {
            return 0;
        }
        failedInRound = 0;
        long pause = withJitter(pauseMillis);
        pauseMillis = Math.min(timing.backoffMaxMillis(), 2 * pauseMillis);
        return pause;
    }

    /** Returns a random delay between {@code millis / 2} and {@code millis}. */
    private long withJitter(long millis) {
        return millis - jitter.nextLong(millis / 2 + 1);
    }
}

package io.garboard.encryption.pkcs11;

import java.util.concurrent.TimeUnit;

/**
 * Limits how often a token gets a new provider, since each keeps a thread of the JDK for good. The first few come at
 * once. While failures go on, the pause doubles, so a token that stays broken costs a thread every five minutes. Not thread-safe.
 */
final class ProviderReplacements {

    private static final int WITHOUT_PAUSE = 3;
    private static final long PAUSE_NANOS_MIN = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_NANOS_MAX = TimeUnit.MINUTES.toNanos(5);
    /** A failure after a provider has worked for this long is a new outage. */
    private static final long WORKED_NANOS = TimeUnit.SECONDS.toNanos(30);

    private int count;
    private long pauseNanos;
    private long replacedNanos;

    /** Returns whether a provider that has failed may be replaced now. */
    boolean take(long nowNanos, boolean hasLoggedIn) {
        if (hasLoggedIn && nowNanos - replacedNanos >= WORKED_NANOS) {
            count = 0;
        }
        if (count >= WITHOUT_PAUSE && nowNanos - replacedNanos < pauseNanos) {
            return false;
        }
        pauseNanos = ++count <= WITHOUT_PAUSE ? PAUSE_NANOS_MIN : Math.min(2 * pauseNanos, PAUSE_NANOS_MAX);
        replacedNanos = nowNanos;
        return true;
    }
}

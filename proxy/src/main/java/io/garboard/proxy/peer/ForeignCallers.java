package io.garboard.proxy.peer;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Remembers the last peer rejected for belonging to another cluster, or another restore of it. Thread-safe. */
final class ForeignCallers {

    /** How long a rejection is reported. A rejected member retries at least once a second while it runs. */
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Call(String refusal, long nanos) {}

    private volatile @Nullable Call last;

    void refused(String refusal) {
        last = new Call(refusal, System.nanoTime());
    }

    /** Returns the last rejected member and the reason, unless that is older than {@link #RECENT_NANOS}. */
    Optional<String> recent() {
        return Optional.ofNullable(last)
                .filter(call -> System.nanoTime() - call.nanos < RECENT_NANOS)
                .map(Call::refusal);
    }
}

package io.garboard.proxy.peer;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Remembers that a member of another cluster, or of another history of this one, takes this member for its peer. Thread-safe. */
final class ForeignCallers {

    /** Such a member calls again within a second for as long as it runs. */
    private static final long RECENT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private record Call(String refusal, long nanos) {}

    private volatile @Nullable Call last;

    void refused(String refusal) {
        last = new Call(refusal, System.nanoTime());
    }

    /** Who was refused in the last moments, and why. */
    Optional<String> recent() {
        return Optional.ofNullable(last)
                .filter(call -> System.nanoTime() - call.nanos < RECENT_NANOS)
                .map(Call::refusal);
    }
}

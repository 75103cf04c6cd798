package io.garboard.core.quota;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * What each scope usually writes in a period, and by how much it exceeds that now. A period lasts from one compaction to the
 * next. Kubernetes keeps two of them, so the last two are judged against those before. Confined to one thread.
 */
final class WriteRates {

    /** Two periods, each half as busy again as the busiest before. */
    private static final int USUAL_PERIODS = 3;

    /** A peak halves in about a day. */
    private static final double DECAY = 0.9975;

    private final long smallBytes;
    private final Map<Scope, Long> usual = new HashMap<>();
    private Map<Scope, Long> previous = new HashMap<>();
    private Map<Scope, Long> current = new HashMap<>();

    WriteRates(long smallBytes) {
        this.smallBytes = smallBytes;
    }

    /** Takes what is left of the current period's writes. A compaction may have removed some since the last call. */
    void observe(Map<Scope, Long> written) {
        written.forEach((scope, bytes) -> {
            if (bytes >= smallBytes) {
                current.merge(scope, bytes, Math::max);
            }
        });
    }

    /** An offender's rate never becomes usual. */
    void endPeriod(Predicate<Scope> hasOffended) {
        usual.replaceAll((scope, bytes) -> (long) (bytes * DECAY));
        usual.values().removeIf(bytes -> bytes < smallBytes);
        learn(previous, hasOffended);
        previous = current;
        current = new HashMap<>();
    }

    long excessBytes(Scope scope) {
        return Math.max(
                0,
                current.getOrDefault(scope, 0L)
                        + previous.getOrDefault(scope, 0L)
                        - USUAL_PERIODS * usual.getOrDefault(scope, 0L));
    }

    /** Takes the current period's rates as usual, for want of earlier ones. */
    void trust(Predicate<Scope> hasOffended) {
        learn(current, hasOffended);
    }

    private void learn(Map<Scope, Long> period, Predicate<Scope> hasOffended) {
        period.forEach((scope, bytes) -> {
            if (!hasOffended.test(scope)) {
                usual.merge(scope, bytes, Math::max);
            }
        });
    }
}

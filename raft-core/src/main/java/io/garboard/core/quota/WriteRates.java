package io.garboard.core.quota;

import java.util.Comparator;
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
    private final Map<Scope, Long> uncompacted = new HashMap<>();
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
        uncompacted.clear();
        previous = current;
        current = new HashMap<>();
    }

    /** Only a compaction shows that a rate can be sustained. Until then its excess adds up. */
    void endUncompactedPeriod() {
        previous.forEach((scope, bytes) -> {
            long excess = bytes - allowedBytes(scope) / 2;
            if (excess >= smallBytes) {
                uncompacted.merge(scope, excess, Long::sum);
            }
        });
        previous = current;
        current = new HashMap<>();
    }

    private long allowedBytes(Scope scope) {
        return USUAL_PERIODS * usual.getOrDefault(scope, 0L);
    }

    /** Each scope's excess, as far as it is still stored. What is gone of it does not count against wider scopes either. */
    Map<Scope, Long> excess(Map<Scope, Long> stored, boolean updates) {
        Map<Scope, Long> excess = new HashMap<>(current);
        previous.forEach((scope, bytes) -> excess.merge(scope, bytes, Long::sum));
        excess.replaceAll((scope, bytes) -> Math.max(0, bytes - allowedBytes(scope)));
        uncompacted.forEach((scope, bytes) -> excess.merge(scope, bytes, Long::sum));
        for (Scope scope : excess.keySet().stream()
                .sorted(Comparator.comparingInt(Scope::depth).reversed())
                .toList()) {
            long gone = excess.getOrDefault(scope, 0L) - stored.getOrDefault(scope, 0L);
            for (Scope wider = scope; gone > 0 && wider != null; wider = wider.parent(updates)) {
                excess.computeIfPresent(wider, (unused, bytes) -> Math.max(0, bytes - gone));
            }
        }
        return excess;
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

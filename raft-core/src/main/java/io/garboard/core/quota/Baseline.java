package io.garboard.core.quota;

import io.garboard.core.quota.Usage.Measure;
import java.util.Comparator;
import java.util.Map;

/** The size that each group of keys ({@link Scope}) had before its current growth began. Confined to one thread. */
final class Baseline {

    /** A group of keys has stopped growing if under 1/32 of its growth occurred since the previous check. */
    private static final int STOPPED_DIVISOR = 32;

    private final long stepBytes;
    private final Map<Scope, Long> bytes;
    private Map<Scope, Long> liveAtStep;

    Baseline(Usage now, long stepBytes) {
        this.stepBytes = stepBytes;
        this.bytes = now.keyBytes();
        this.liveAtStep = now.sums(Measure.LIVE);
    }

    long bytes(Scope scope) {
        return bytes.getOrDefault(scope, 0L);
    }

    /**
     * Lowers each scope's baseline to its smallest size so far, and raises it once the scope has stopped growing while
     * others still grow. Time alone never resets a baseline.
     */
    void update(Usage now) {
        bytes.replaceAll((scope, before) -> Math.min(before, now.bytes(scope, false)));
        bytes.values().removeIf(before -> before == 0);
        Map<Scope, Long> live = now.sums(Measure.LIVE);
        if (total(live) - total(liveAtStep) >= stepBytes / 2) {
            live.keySet().stream()
                    .sorted(Comparator.comparingInt(Scope::depth).reversed())
                    .forEachOrdered(scope -> forgetIfStopped(scope, now.bytes(Measure.LIVE, scope)));
            liveAtStep = live;
        }
    }

    /**
     * Raises a scope's baseline to its current size if it has stopped growing. Does nothing if it has grown by less
     * than {@link #stepBytes}, because a leak may spread over many small namespaces.
     */
    private void forgetIfStopped(Scope scope, long liveBytes) {
        long growth = liveBytes - bytes(scope);
        if (growth >= stepBytes && liveBytes - liveAtStep.getOrDefault(scope, 0L) < growth / STOPPED_DIVISOR) {
            for (Scope wider = scope; wider != null; wider = wider.parent(false)) {
                bytes.merge(wider, growth, Long::sum);
            }
        }
    }

    private static long total(Map<Scope, Long> live) {
        return live.entrySet().stream()
                .filter(sum -> sum.getKey().parent(false) == null)
                .mapToLong(Map.Entry::getValue)
                .sum();
    }
}

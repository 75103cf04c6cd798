package io.garboard.core.quota;

import io.garboard.core.quota.Usage.Measure;
import java.util.Comparator;
import java.util.Map;

/** What each scope's keys took before its current growth began. Confined to one thread. */
final class Baseline {

    /** A scope has stopped if less than this part of its growth is of the last step. */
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

    /** Growth counts from a scope's lowest point. It is forgotten once only others grow, never because time passes. */
    void follow(Usage now) {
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

    /** Small scopes keep theirs: a leak may make a new namespace for each of its objects. */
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

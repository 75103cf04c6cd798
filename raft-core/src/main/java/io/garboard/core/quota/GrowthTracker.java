package io.garboard.core.quota;

import io.garboard.core.command.Offender;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Measures one budget's growth against a baseline. The baseline is taken near the limit, and again whenever a compaction or a
 * deletion leaves the use below the limit. Confined to one thread.
 */
public final class GrowthTracker {

    /** The outcome of a review, with the readings that it was made from. Immutable. */
    public record Review(
            Limits limits,
            long usedBytes,
            boolean exceeded,
            long compactRevision,
            long reclaimableBytes,
            List<Offender> offenders) {

        public static Review none(Limits limits) {
            return new Review(limits, 0, false, 0, 0, List.of());
        }

        /** The use at which writes must wait for the next review. */
        public long nextBytes() {
            if (usedBytes < limits.limit()) {
                return usedBytes < limits.watchBytes() ? limits.watchBytes() : limits.limit();
            }
            return usedBytes + limits.stepBytes();
        }

        public boolean isDue(long usedNow, boolean exceededNow) {
            return usedNow >= nextBytes() || (exceededNow && !exceeded);
        }

        /** Whether space may have been freed since. */
        public boolean isStale(long usedNow, long compactRevisionNow) {
            return usedBytes >= limits.watchBytes()
                    && (usedNow <= usedBytes - limits.stepBytes() || compactRevisionNow != compactRevision);
        }
    }

    private final Limits limits;
    private final LongFunction<Usage> sampler;

    private Review last;
    private @Nullable Usage baseline;
    private long baselineBytes;

    /** The sampler gets the revision after which a key counts as recent. */
    public GrowthTracker(Limits limits, LongFunction<Usage> sampler) {
        this.limits = limits;
        this.sampler = sampler;
        this.last = Review.none(limits);
    }

    /** Releases the known offenders that have shrunk, and adds new ones if the budget is exceeded. */
    public Review review(long usedBytes, boolean exceeded, long compactRevision, List<Offender> known) {
        if (usedBytes < limits.watchBytes()) {
            baseline = null;
            last = new Review(limits, usedBytes, exceeded, compactRevision, 0, List.of());
            return last;
        }
        Usage before = baseline;
        Usage now = sampler.apply(before == null ? Long.MAX_VALUE : before.revision());
        if (before == null || (usedBytes < limits.limit() && last.isStale(usedBytes, compactRevision))) {
            before = now;
            baseline = now;
            baselineBytes = usedBytes - Math.min(reclaimableBytes(now, known), limits.reclaimableMax());
        }
        before.lowerTo(now);

        List<Offender> offenders = known.stream()
                .filter(offender -> now.bytes(Scope.of(offender), offender.getUpdates()) >= offender.getReleaseBytes())
                .toList();
        if (exceeded && usedBytes >= limits.limit() - limits.stepBytes()) {
            offenders = Blame.extend(offenders, before, now, limits.offenceBytes(baselineBytes));
        }
        last = new Review(limits, usedBytes, exceeded, compactRevision, reclaimableBytes(now, offenders), offenders);
        return last;
    }

    private static long reclaimableBytes(Usage now, List<Offender> offenders) {
        List<Scope> scopes = offenders.stream().map(Scope::of).distinct().toList();
        return now.deletedBytes()
                + scopes.stream()
                        .filter(scope ->
                                scopes.stream().noneMatch(wider -> !wider.equals(scope) && wider.covers(scope, true)))
                        .mapToLong(scope -> now.historyBytes(scope))
                        .sum();
    }
}

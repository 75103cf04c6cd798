package io.garboard.core.quota;

import io.garboard.core.command.Offender;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Finds offenders: the groups of keys ({@link Scope}s) that account for much of the growth. Stateless. */
final class Blame {

    /** The limit on key groups blamed at once. It bounds the NOSPACE alarm's size, and the cost of each write check. */
    private static final int OFFENDERS_MAX = 64;

    private record Growth(Scope scope, boolean updates, long bytes) {
        /** Orders by size, and breaks ties so that the result is deterministic. */
        static final Comparator<Growth> BY_BYTES =
                Comparator.comparingLong(Growth::bytes).thenComparing(Growth::toString);

        int depth() {
            return scope.depth();
        }
    }

    private Blame() {}

    /**
     * Returns the known offenders plus any new ones. If a scope has grown by at least {@code offenceBytes}, and has at
     * least a third of all growth that is not yet blamed, then it or its main parts become offenders.
     */
    static List<Offender> extend(
            List<Offender> known, Map<Scope, Long> byKeys, Map<Scope, Long> byUpdates, Usage now, long offenceBytes) {
        List<Offender> offenders = new ArrayList<>(known);
        while (offenders.size() < OFFENDERS_MAX) {
            List<Growth> growth = unblamedGrowth(offenders, byKeys, false);
            growth.addAll(unblamedGrowth(offenders, byUpdates, true));
            long totalBytes = growth.stream()
                    .filter(each -> each.scope.parent(each.updates) == null)
                    .mapToLong(Growth::bytes)
                    .sum();
            Growth found = growth.stream()
                    .filter(each -> each.bytes >= Math.max(offenceBytes, totalBytes / 3))
                    .map(each -> narrowed(each, growth))
                    // The only control plane is never blamed as a whole: it has simply outgrown the store.
                    .filter(each -> now.isShared() || !each.scope.isControlPlane())
                    .max(Comparator.comparingInt(Growth::depth).thenComparing(Growth.BY_BYTES))
                    .orElse(null);
            if (found == null) {
                break;
            }
            split(found, growth)
                    .limit((long) OFFENDERS_MAX - offenders.size())
                    .forEach(part -> offenders.add(Offender.newBuilder()
                            .setControlPlane(part.scope.controlPlane())
                            .setResource(part.scope.resource())
                            .setNamespace(part.scope.namespace())
                            .setName(part.scope.name())
                            .setUpdates(part.updates)
                            .setRevision(now.revision())
                            .setReleaseBytes(now.bytes(part.scope, part.updates) - part.bytes / 2)
                            .build()));
        }
        return List.copyOf(offenders);
    }

    /** Adds an offender for each control plane whose Leases and endpoints together exceed {@code maxBytes}. */
    static List<Offender> withVitalKeyOffenders(List<Offender> known, Usage now, long maxBytes) {
        Stream<Offender> added = now.vitalScopes().stream()
                .filter(scope -> now.bytes(scope, true) > maxBytes)
                .filter(scope -> known.stream().map(Scope::of).noneMatch(scope::equals))
                .map(scope -> Offender.newBuilder()
                        .setControlPlane(scope.controlPlane())
                        .setResource(scope.resource())
                        .setUpdates(now.countsHistory())
                        .setRevision(now.revision())
                        .setReleaseBytes(maxBytes)
                        .build());
        return Stream.concat(known.stream(), added).limit(OFFENDERS_MAX).toList();
    }

    /** Returns each scope's growth, minus the growth of the known offenders within that scope. */
    private static List<Growth> unblamedGrowth(List<Offender> offenders, Map<Scope, Long> grown, boolean updates) {
        List<Scope> stopped = offenders.stream()
                .filter(offender -> offender.getUpdates() || !updates)
                .map(Scope::of)
                .distinct()
                .toList();
        Map<Scope, Long> blamed = new HashMap<>();
        for (Scope scope : stopped) {
            if (stopped.stream().noneMatch(wider -> !wider.equals(scope) && wider.covers(scope, updates))) {
                long bytes = grown.getOrDefault(scope, 0L);
                for (Scope wider = scope.parent(updates); wider != null; wider = wider.parent(updates)) {
                    blamed.merge(wider, bytes, Long::sum);
                }
            }
        }
        List<Growth> growth = new ArrayList<>();
        for (Scope scope : grown.keySet()) {
            long bytes = grown.getOrDefault(scope, 0L) - blamed.getOrDefault(scope, 0L);
            if (bytes > 0 && stopped.stream().noneMatch(wider -> wider.covers(scope, updates))) {
                growth.add(new Growth(scope, updates, bytes));
            }
        }
        return growth;
    }

    /** Descends to a child scope for as long as a single child has two thirds of its parent's growth. */
    private static Growth narrowed(Growth whole, List<Growth> growth) {
        List<Growth> parts = mainParts(whole, growth);
        return parts.size() == 1 ? narrowed(parts.get(0), growth) : whole;
    }

    /** Splits a scope into its main parts, such as one namespace's Jobs and Pods, so that the rest stays writable. */
    private static Stream<Growth> split(Growth whole, List<Growth> growth) {
        List<Growth> parts = mainParts(whole, growth);
        return parts.isEmpty() ? Stream.of(whole) : parts.stream().flatMap(part -> split(part, growth));
    }

    /**
     * Returns the fewest child scopes that together have two thirds of the growth, and at least a fifth each. Returns
     * an empty list if the growth is spread more widely.
     */
    private static List<Growth> mainParts(Growth whole, List<Growth> growth) {
        List<Growth> parts = growth.stream()
                .filter(part -> part.updates == whole.updates
                        && whole.scope.equals(part.scope.parent(part.updates))
                        && part.bytes >= whole.bytes / 5)
                .sorted(Growth.BY_BYTES.reversed())
                .toList();
        long bytes = 0;
        for (int i = 0; i < parts.size(); i++) {
            bytes += parts.get(i).bytes;
            if (bytes >= whole.bytes / 3 * 2) {
                return parts.subList(0, i + 1);
            }
        }
        return List.of();
    }
}

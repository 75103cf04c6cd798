package io.garboard.health;

import io.garboard.core.service.MemberReport;
import java.util.List;
import java.util.Map;

/** Finds broken peer links. If a third member still reaches an unreachable peer, the link is down, not the peer. */
final class BrokenLinks {

    private BrokenLinks() {}

    /** Returns the pair of member ids for each broken link, without duplicates. */
    static List<List<Long>> among(Map<Long, MemberReport> reports) {
        return reports.entrySet().stream()
                .flatMap(from -> from.getValue().disconnectedIds().stream()
                        .filter(to -> isReached(to, reports))
                        .map(to -> List.of(Math.min(from.getKey(), to), Math.max(from.getKey(), to))))
                .distinct()
                .toList();
    }

    static boolean isReached(long id, Map<Long, MemberReport> reports) {
        return reports.entrySet().stream()
                .anyMatch(other -> other.getKey() != id
                        && !other.getValue().equals(MemberReport.NONE)
                        && !other.getValue().disconnectedIds().contains(id));
    }
}

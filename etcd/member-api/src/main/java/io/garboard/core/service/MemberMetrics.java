package io.garboard.core.service;

import io.garboard.core.cluster.LinkError;
import io.garboard.core.disk.WalFsyncs;
import java.util.List;
import java.util.Map;

/** What a member counts. Read at every scrape, from any thread; each value is a snapshot, cheap to take. */
public interface MemberMetrics {

    long value(MemberMetric metric);

    /** Whether it counts this at all. */
    default boolean counts(MemberMetric metric) {
        return true;
    }

    /** Promotions of learners that failed on this member as the leader, by etcd's reasons; only those that occurred. */
    Map<String, Long> learnerPromotionsFailed();

    /** Moves of the leadership that this member reported, by reason. The reasons never change. */
    default Map<String, Long> leadershipMoves() {
        return Map.of();
    }

    /** By id: true for the members, this one included, and false for those that were removed. */
    default Map<Long, Boolean> knownPeers() {
        return Map.of();
    }

    /** Empty while there is room. */
    default List<WriteRefusal> refusals() {
        return List.of();
    }

    /** One for each prefix quota in force. */
    default List<PrefixUse> prefixUse() {
        return List.of();
    }

    default WriteOutcomes writes() {
        return WriteOutcomes.NONE;
    }

    /** By member id, for the connections that are down or have broken in the last moments. */
    default Map<Long, LinkError> linkErrors() {
        return Map.of();
    }

    default WalFsyncs fsyncs() {
        return WalFsyncs.NONE;
    }
}

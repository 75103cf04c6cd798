package io.garboard.core.service;

import io.garboard.core.cluster.LinkError;
import io.garboard.core.disk.WalFsyncs;
import java.util.List;
import java.util.Map;

/** The values of a member's metrics. Read at every scrape, from any thread; each read is a cheap snapshot. */
public interface MemberMetrics {

    long value(MemberMetric metric);

    /** Whether this member provides the metric. */
    default boolean counts(MemberMetric metric) {
        return true;
    }

    /** Returns how many learner promotions failed on this leader, for each of etcd's reasons that has occurred. */
    Map<String, Long> learnerPromotionsFailed();

    /** Returns how often this member gave up or took the leadership, by reason. The set of reasons is fixed. */
    default Map<String, Long> leadershipMoves() {
        return Map.of();
    }

    /** Maps member ids to true for current members, including this one, and to false for removed ones. */
    default Map<Long, Boolean> knownPeers() {
        return Map.of();
    }

    /** Returns the kinds of write that are being refused at a quota or the memory limit; empty if none are. */
    default List<WriteRefusal> refusals() {
        return List.of();
    }

    /** Returns the usage of each prefix quota that is in effect. */
    default List<PrefixUse> prefixUse() {
        return List.of();
    }

    default WriteOutcomes writes() {
        return WriteOutcomes.NONE;
    }

    /** Returns the last error of each peer connection that is down or broke recently, by member id. */
    default Map<Long, LinkError> linkErrors() {
        return Map.of();
    }

    /** Returns the open watches that started in the future, even if the member has reached their revision since. */
    default List<FutureWatch> futureWatches() {
        return List.of();
    }

    default WitnessStatus witness() {
        return WitnessStatus.OFF;
    }

    default WalFsyncs fsyncs() {
        return WalFsyncs.NONE;
    }
}

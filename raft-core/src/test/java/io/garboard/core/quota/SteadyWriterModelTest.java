package io.garboard.core.quota;

import static io.garboard.core.quota.ModelStore.LIMIT;
import static io.garboard.core.quota.ModelStore.PLAIN;
import static io.garboard.core.quota.ModelStore.ROW_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.core.command.Offender;
import io.garboard.core.service.WriteRefusal.Cause;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A scope whose live size and write rate have not grown is never named, and its updates are not refused while one that grew
 * can still write. Time passes in kube-apiserver's compaction intervals.
 */
class SteadyWriterModelTest {

    private static final boolean THOROUGH = Boolean.getBoolean("thorough");
    private static final int INTERVALS_A_WEEK = 7 * 24 * 12;
    private static final int PODS = 20;
    private static final Scope PRODUCTION = new Scope("/a", "pods", "production", "");
    private static final Scope EVENTS = new Scope("/a", "events", "production", "");
    private static final Scope LOOP = new Scope("/a", "deployments", "loop", "");
    private static final Scope LEAK = new Scope("/a", "configmaps", "forgotten", "");

    @ParameterizedTest
    @EnumSource(names = {"QUOTA", "MEMORY"})
    void aLeakOfAnySpeedSparesTheSteadyWriters(Cause cause) {
        Long only = Long.getLong("seed");
        for (long seed : only == null
                ? LongStream.range(THOROUGH ? 0 : 1, Long.getLong("seeds", THOROUGH ? 10 : 2))
                        .toArray()
                : new long[] {only}) {
            try {
                leak(cause, seed);
            } catch (AssertionError e) {
                throw new AssertionError(
                        "replay: mvn -pl raft-core -am test -Dtest=SteadyWriterModelTest -Dsurefire.failIfNoSpecifiedTests=false -Dseed="
                                + seed,
                        e);
            }
        }
    }

    private static void leak(Cause cause, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Cluster cluster = new Cluster(cause, random.nextInt(20, 130), random.nextInt(4) == 0);
        // The time in which it would write one limit: from an interval to two weeks.
        int intervals = seed % 16 == 0 ? 2 * INTERVALS_A_WEEK : 1 << random.nextInt(10);
        int restartOdds = List.of(0, 10, 100).get(random.nextInt(3));
        int rolloutAt = random.nextInt(intervals);
        for (int i = 0; i < intervals + 12; i++) {
            cluster.interval((double) LIMIT / ROW_BYTES / intervals, 0);
            if (i == rolloutAt && cluster.store.usedBytes < LIMIT) {
                cluster.rollOut();
            }
            cluster.compact();
            if (restartOdds > 0 && random.nextInt(restartOdds) == 0) {
                cluster.store.restart();
            }
        }
        if (restartOdds == 0) {
            assertThat(cluster.named).containsExactly(LEAK);
            assertThat(cluster.refusedUpdates).isZero();
        }
    }

    @Test
    void aLeakThatRestartsHideLeavesRoomForUpdates() {
        Cluster cluster = new Cluster(Cause.QUOTA, 100, false);
        for (int i = 1; i <= 1_500; i++) {
            cluster.interval(0.5, 0);
            cluster.compact();
            if (i % 20 == 0) {
                cluster.store.restart();
            }
        }
        assertThat(cluster.named).isEmpty();
        assertThat(cluster.refusedLeaks).isPositive();
        assertThat(cluster.refusedUpdates).isZero();
    }

    @Test
    void noOffenderIsNamedWhenCompactionStops() {
        Cluster cluster = new Cluster(Cause.QUOTA, 60, false);
        while (cluster.refusedUpdates == 0) {
            cluster.interval(0, 0);
        }
        assertThat(cluster.named).isEmpty();
    }

    @Test
    void aLoopIsNamedOnAnOldStoreEachTimeItResumes() {
        Cluster cluster = new Cluster(Cause.QUOTA, 60, false);
        for (int i = 0; i < 30; i++) {
            cluster.interval(0, 900);
            cluster.compact();
        }
        assertThat(cluster.named).containsExactly(LOOP);
        assertThat(cluster.refusedUpdates).isZero();
    }

    @Test
    void aSlowLoopIsNamedBetweenRareCompactions() {
        Cluster cluster = new Cluster(Cause.QUOTA, 20, false);
        while (cluster.refusedUpdates == 0 && cluster.named.isEmpty()) {
            cluster.interval(0, 60);
        }
        assertThat(cluster.named).containsExactly(LOOP);
    }

    @Test
    void deletingALoopingPodBlamesNoOtherPods() {
        Cluster cluster = new Cluster(Cause.QUOTA, 120, false);
        while (cluster.named.isEmpty()) {
            cluster.put("/a/pods/shop/old0");
        }
        cluster.store.delete("/a/pods/shop/old0");
        cluster.interval(0, 0);
        assertThat(cluster.store.last.offenders()).isEmpty();
        assertThat(cluster.refusedUpdates).isZero();
    }

    /** Production updates its Pods, and its Events come and go. It starts an hour old. */
    private static final class Cluster {
        private static final int ROLLOUT_PODS = 30;
        final ModelStore store;
        final Set<Scope> named = new HashSet<>();
        private final int updates;
        private final boolean compactsAll;
        private final Deque<String> events = new ArrayDeque<>();
        int refusedUpdates;
        int refusedLeaks;
        private double owedLeaks;
        private long nextCompaction;

        Cluster(Cause cause, int updates, boolean compactsAll) {
            this.store = new ModelStore(cause);
            this.updates = updates;
            this.compactsAll = compactsAll;
            for (int i = 0; i < 300; i++) {
                put("/a/secrets/production/" + i);
            }
            for (int i = 0; i < ROLLOUT_PODS; i++) {
                put("/a/pods/shop/old" + i);
            }
            for (int i = 0; i < 12; i++) {
                interval(0, 0);
                compact();
            }
        }

        void interval(double leaks, int loops) {
            for (int i = 0; i < updates; i++) {
                store.nanos += TimeUnit.MINUTES.toNanos(5) / updates;
                if (!put("/a/pods/production/" + i % PODS)) {
                    refusedUpdates++;
                    assertThat(leak())
                            .as("the leak goes on while production is refused")
                            .isFalse();
                }
                String event = "/a/events/production/" + store.revision;
                if (i % 10 == 0 && put(event)) {
                    events.add(event);
                    if (events.size() > 10) {
                        store.delete(events.remove());
                    }
                }
                for (owedLeaks += leaks / updates; owedLeaks >= 1; owedLeaks--) {
                    refusedLeaks += leak() ? 0 : 1;
                }
                for (int j = 0; j < loops / updates; j++) {
                    put("/a/deployments/loop/one");
                }
            }
        }

        private boolean leak() {
            return put("/a/configmaps/forgotten/" + store.revision);
        }

        /** Writes a seventh of the quota. */
        void rollOut() {
            for (int i = 0; i < ROLLOUT_PODS; i++) {
                for (int version = 0; version < 4; version++) {
                    put("/a/pods/shop/new" + i);
                }
                put("/a/pods/shop/old" + i);
                store.delete("/a/pods/shop/old" + i);
            }
        }

        void compact() {
            store.compact(compactsAll ? store.revision : nextCompaction);
            nextCompaction = store.revision;
        }

        private boolean put(String key) {
            boolean admitted = store.put(key, PLAIN);
            for (Offender offender : store.last.offenders()) {
                Scope scope = Scope.of(offender);
                if (named.add(scope)) {
                    assertThat(List.of(PRODUCTION, EVENTS))
                            .as("beside %s", scope)
                            .noneMatch(steady -> scope.covers(steady, true));
                }
            }
            return admitted;
        }
    }
}

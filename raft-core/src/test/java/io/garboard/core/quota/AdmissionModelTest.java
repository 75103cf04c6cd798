package io.garboard.core.quota;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.command.Command;
import io.garboard.core.command.Offender;
import io.garboard.core.mvcc.KeyUsage;
import io.garboard.core.quota.GrowthTracker.Review;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.WriteRefusal.Cause;
import io.garboard.etcd.rpc.PutRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Two control planes work in a model of the store while one scope runs away and is then deleted. */
class AdmissionModelTest {

    private static final long LIMIT = 1 << 20;
    private static final int ROW_BYTES = 1_000;
    private static final KubernetesPrefixes TENANTS = KubernetesPrefixes.of(List.of("/*"));
    private static final ByteString PLAIN = ByteString.copyFromUtf8("{}");
    private static final ByteString TERMINATING =
            ByteString.copyFromUtf8("{\"metadata\":{\"deletionTimestamp\":\"2000\"}}");
    private static final List<String> VITAL = List.of(
            "masterleases/192.0.2.1",
            "services/endpoints/default/kubernetes",
            "endpointslices/default/kubernetes",
            "leases/kube-node-lease/n1",
            "leases/kube-system/kube-scheduler",
            "leases/operators/leader");

    /** How the runaway's keys are spread, and whom that should blame. */
    private enum Shape {
        NAMESPACE,
        RESOURCE,
        CONTROL_PLANE,
        TWO_RESOURCES,
        TWO_NAMESPACES,
        REWRITE;

        List<Scope> blamed() {
            Scope pods = new Scope("/a", "pods", "runaway", "");
            return switch (this) {
                case NAMESPACE, REWRITE -> List.of(pods);
                case RESOURCE -> List.of(new Scope("/a", "jobs", "", ""));
                case CONTROL_PLANE -> List.of(new Scope("/a", "", "", ""));
                case TWO_RESOURCES -> List.of(pods, new Scope("/a", "jobs", "runaway", ""));
                case TWO_NAMESPACES -> List.of(pods, new Scope("/a", "pods", "twin", ""));
            };
        }

        String key(int number) {
            return switch (this) {
                case NAMESPACE -> "/a/pods/runaway/" + number;
                case RESOURCE -> "/a/jobs/team" + number % 7 + "/" + number;
                case CONTROL_PLANE -> "/a/kind" + number % 7 + "/runaway/" + number;
                case TWO_RESOURCES -> (number % 2 == 0 ? "/a/pods/runaway/" : "/a/jobs/runaway/") + number;
                case TWO_NAMESPACES -> (number % 2 == 0 ? "/a/pods/runaway/" : "/a/pods/twin/") + number;
                case REWRITE -> "/a/pods/runaway/" + number % 3;
            };
        }
    }

    @ParameterizedTest
    @EnumSource(Cause.class)
    void onlyTheRunawayIsRefusedAndItsDeletionEndsThat(Cause cause) {
        Long only = Long.getLong("seed");
        for (long seed : only == null ? LongStream.range(0, 90).toArray() : new long[] {only}) {
            try {
                run(cause, new SplittableRandom(seed));
            } catch (AssertionError e) {
                throw new AssertionError(
                        "replay: mvn -pl raft-core -am test -Dtest=AdmissionModelTest -Dsurefire.failIfNoSpecifiedTests=false -Dseed="
                                + seed,
                        e);
            }
        }
    }

    private static void run(Cause cause, SplittableRandom random) {
        // A prefix quota counts no history.
        Shape shape = Shape.values()[random.nextInt(cause == Cause.PREFIX_QUOTA ? 5 : 6)];
        Store store = new Store(cause);
        long bystanderBytes = LIMIT * random.nextInt(5, 95) / 100;
        for (int i = 0; store.usedBytes < bystanderBytes; i++) {
            assertThat(store.put((i % 9 == 0 ? "/b" : "/a") + "/secrets/production/" + i, PLAIN))
                    .isTrue();
        }
        VITAL.forEach(key -> assertThat(store.put("/a/" + key, PLAIN)).isTrue());
        store.compact();

        List<String> written = new ArrayList<>();
        int refusals = 0;
        for (int i = 0; refusals < 100; i++) {
            assertThat(store.usedBytes).as("%s is stopped", shape).isLessThan(store.limits.createCeiling());
            if (store.put(shape.key(i), PLAIN)) {
                written.add(shape.key(i));
            } else {
                refusals++;
            }
            if (random.nextInt(20) == 0) {
                othersWork(store, shape, random);
            }
            if (shape != Shape.REWRITE && random.nextInt(300) == 0) {
                store.compact();
            }
        }
        assertThat(store.last.offenders()).map(Scope::of).as("%s", shape).hasSameElementsAs(shape.blamed());

        // Every object terminates before the first is gone, and nothing is compacted meanwhile.
        List<String> objects = written.stream().distinct().toList();
        for (String key : objects) {
            assertThat(store.put(key, TERMINATING))
                    .as("the deletion of %s", key)
                    .isTrue();
        }
        for (String key : objects) {
            store.delete(key);
            if (random.nextInt(50) == 0) {
                othersWork(store, shape, random);
            }
        }
        store.compact();
        assertThat(store.put(shape.key(0), PLAIN)).isTrue();
        assertThat(store.last.offenders()).isEmpty();
    }

    private static void othersWork(Store store, Shape shape, SplittableRandom random) {
        String tenant = shape == Shape.CONTROL_PLANE || random.nextBoolean() ? "/b" : "/a";
        String key =
                switch (random.nextInt(3)) {
                    case 0 -> "/a/" + VITAL.get(random.nextInt(VITAL.size()));
                    case 1 -> tenant + "/pods/shop/" + random.nextInt(1_000);
                    default -> tenant + "/secrets/production/" + random.nextInt(10);
                };
        assertThat(store.put(key, PLAIN)).as("%s beside %s", key, shape).isTrue();
    }

    @ParameterizedTest
    @EnumSource(names = {"QUOTA", "MEMORY"})
    void aLoopOnATerminatingObjectIsStopped(Cause cause) {
        Store store = new Store(cause);
        while (store.put("/a/pods/shop/stuck", TERMINATING)) {
            assertThat(store.usedBytes).isLessThan(LIMIT + 2 * Admission.CLEANUP_UPDATES_MAX * ROW_BYTES);
        }

        assertThat(store.put("/a/pods/shop/other", PLAIN)).isFalse();
        assertThat(store.last.offenders()).map(Offender::getUpdates).containsExactly(true);
    }

    @Test
    void deletingSeveralNamespacesFreezesNoOthers() {
        Store store = new Store(Cause.QUOTA);
        List<String> pods = new ArrayList<>();
        for (int i = 0; store.put("/a/pods/team" + i % 6 + "/" + i, PLAIN); i++) {
            pods.add("/a/pods/team" + i % 6 + "/" + i);
        }

        for (int i = 0; i < pods.size(); i++) {
            assertThat(i % 6 == 0 || store.put(pods.get(i), TERMINATING)).isTrue();
        }

        assertThat(store.put(pods.get(0), PLAIN)).isTrue();
    }

    private static final class Key {
        final List<Long> puts = new ArrayList<>();
        boolean live = true;
    }

    /** Counts for itself what each budget counts. A revision takes a tenth of a key's heap. */
    private static final class Store implements Admission.Keys {
        private final Cause cause;
        private final Limits limits;
        private final GrowthTracker growth;
        private final NavigableMap<String, Key> keys = new TreeMap<>();

        private Review last;
        private long revision;
        private long compacted;
        private long usedBytes;

        Store(Cause cause) {
            this.cause = cause;
            limits = switch (cause) {
                case QUOTA -> Limits.ofQuota(LIMIT, 25);
                case PREFIX_QUOTA -> Limits.ofPrefix(LIMIT, 25);
                case MEMORY -> Limits.ofHeap(3 * LIMIT);
            };
            growth = new GrowthTracker(limits, this::sample);
            last = Review.none(limits);
        }

        private long bytes(Key key) {
            return switch (cause) {
                case QUOTA -> (long) ROW_BYTES * key.puts.size();
                case PREFIX_QUOTA -> key.live ? ROW_BYTES : 0;
                case MEMORY -> key.puts.isEmpty() ? 0 : ROW_BYTES + ROW_BYTES / 10L * (key.puts.size() - 1);
            };
        }

        private Usage sample(long since) {
            Usage usage = new Usage(cause, limits, TENANTS, revision);
            keys.forEach((name, key) -> usage.add(new KeyUsage(
                    ByteString.copyFromUtf8(name),
                    key.live,
                    key.puts.get(0) > since,
                    ROW_BYTES,
                    key.puts.size() - 1L,
                    bytes(key),
                    bytes(key) - ROW_BYTES)));
            usage.endRun();
            return usage;
        }

        boolean put(String name, ByteString value) {
            boolean exceeded = usedBytes >= LIMIT;
            if (last.isDue(usedBytes, exceeded) || last.isStale(usedBytes, compacted)) {
                last = growth.review(usedBytes, exceeded, compacted, last.offenders());
            }
            Command command = Command.newBuilder()
                    .setPut(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8(name))
                            .setValue(value))
                    .build();
            Budget budget =
                    new Budget(cause, ByteString.EMPTY, limits, usedBytes, last.reclaimableBytes(), last.offenders());
            if (exceeded && Admission.refuses(budget, command, TENANTS, this)) {
                return false;
            }
            Key known = keys.get(name);
            usedBytes -= known == null ? 0 : bytes(known);
            Key key = keys.computeIfAbsent(name, unused -> new Key());
            key.live = true;
            key.puts.add(++revision);
            usedBytes += bytes(key);
            return true;
        }

        void delete(String name) {
            Key key = keys.get(name);
            usedBytes -= bytes(key);
            key.live = false;
            usedBytes += bytes(key);
        }

        void compact() {
            keys.values().removeIf(key -> !key.live);
            keys.values()
                    .forEach(key -> key.puts.subList(0, key.puts.size() - 1).clear());
            usedBytes = keys.values().stream().mapToLong(this::bytes).sum();
            compacted = ++revision;
        }

        @Override
        public boolean exists(ByteString name) {
            Key key = keys.get(name.toStringUtf8());
            return key != null && key.live;
        }

        @Override
        public int changesSince(ByteString name, long since) {
            return (int) keys.get(name.toStringUtf8()).puts.stream()
                    .filter(put -> put > since)
                    .count();
        }
    }
}

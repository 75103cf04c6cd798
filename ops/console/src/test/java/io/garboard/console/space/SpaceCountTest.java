package io.garboard.console.space;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.console.FakeKv;
import io.garboard.console.KeyReader;
import io.garboard.console.wire.ObjectUsage;
import io.garboard.console.wire.Usage;
import io.garboard.core.service.KubernetesKey;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.etcd.mvcc.KeyValue;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class SpaceCountTest {

    private static final List<String> PLACES = List.of(
            "/registry/pods/", "/registry/secrets/", "/registry/x.io/things/", "/registry/nodes", "/other/", "flat");

    /** Random rows, counted from the engine's memory, from copies, and from short answers. */
    @Test
    void theSumsAreThoseOfASimpleModel() throws Exception {
        for (long seed = Long.getLong("seed", 1); seed <= Long.getLong("seed", 200); seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            FakeKv kv = randomRows(random);
            SpaceCount count = new SpaceCount(KubernetesPrefixes.DEFAULT);
            if (random.nextBoolean()) {
                readInPages(new KeyReader(kv), 1 + random.nextInt(40), count);
            } else {
                for (KeyValue row : kv.rows.values()) {
                    int offset = random.nextInt(20);
                    ByteBuffer memory = ByteBuffer.allocateDirect(offset + row.getSerializedSize() + 5);
                    memory.put(offset, row.toByteArray());
                    count.take(memory, offset, row.getSerializedSize());
                }
            }
            Map<String, List<Long>> sums = new HashMap<>();
            kv.rows.values().forEach(row -> {
                KubernetesKey key = KubernetesPrefixes.DEFAULT.parse(row.getKey());
                sums.merge(
                        key.resource() + " " + key.namespace(),
                        List.of(1L, (long) row.getSerializedSize(), row.getVersion()),
                        (a, b) -> List.of(a.get(0) + b.get(0), a.get(1) + b.get(1), a.get(2) + b.get(2)));
            });
            Map<String, List<Long>> counted = new HashMap<>();
            for (Usage usage : count.usage()) {
                counted.put(
                        usage.getResource() + " " + usage.getNamespace(),
                        List.of(usage.getKeys(), usage.getBytes(), usage.getWrites()));
            }
            assertThat(counted).as("-Dseed=" + seed).isEqualTo(sums);
            assertThat(count.largest().stream().map(ObjectUsage::getBytes))
                    .as("-Dseed=" + seed)
                    .isEqualTo(kv.rows.values().stream()
                            .map(row -> (long) row.getSerializedSize())
                            .sorted(Comparator.reverseOrder())
                            .limit(20)
                            .toList());
            assertThat(count.mostWritten().stream().map(ObjectUsage::getWrites))
                    .as("-Dseed=" + seed)
                    .isEqualTo(kv.rows.values().stream()
                            .map(KeyValue::getVersion)
                            .filter(version -> version > 1)
                            .sorted(Comparator.reverseOrder())
                            .limit(20)
                            .toList());
        }
    }

    private static void readInPages(KeyReader keys, int pageRows, SpaceCount sum) throws Exception {
        ByteString next = ByteString.EMPTY;
        boolean more = true;
        while (more) {
            SpaceCount page = new SpaceCount(KubernetesPrefixes.DEFAULT);
            more = page.read(keys, KeyReader.from(next).setLimit(pageRows).build())
                    .getMore();
            next = KeyReader.after(page.lastKey());
            sum.add(page);
        }
    }

    private static FakeKv randomRows(SplittableRandom random) {
        FakeKv kv = new FakeKv();
        int rows = random.nextInt(60);
        for (int i = 0; i < rows; i++) {
            String place = PLACES.get(random.nextInt(PLACES.size()));
            String namespace = random.nextBoolean() ? "" : "ns" + random.nextInt(3) + "/";
            String name = "n".repeat(random.nextInt(random.nextInt(20) == 0 ? 600 : 9)) + random.nextInt(30);
            kv.put(place + namespace + name, random.nextInt(3_000), 1 + random.nextInt(random.nextBoolean() ? 2 : 999));
        }
        return kv;
    }

    @Test
    void anEstimateCountsKeysAndReckonsTheRest() throws Exception {
        FakeKv kv = new FakeKv();
        for (int i = 0; i < 1_000; i++) {
            kv.put("/registry/pods/ns" + i % 7 + "/p" + i, 1_000, 4);
            kv.put("/registry/events/ns" + i % 7 + "/e" + i, 100, 1);
        }
        kv.put("/registry/nodes/n", 5_000, 100);
        List<Usage> kinds = SpaceEstimate.of(new KeyReader(kv), KubernetesPrefixes.DEFAULT);
        assertThat(kinds.stream().map(Usage::getResource)).containsExactly("pods", "events", "nodes");
        assertThat(kinds.stream().map(Usage::getKeys)).containsExactly(1_000L, 1_000L, 1L);
        assertThat(kinds.get(0).getBytes()).isBetween(1_000_000L, 1_060_000L);
        assertThat(kinds.get(0).getWrites()).isEqualTo(4_000);
    }

    @Test
    void anEstimateEndsAtAPrefixWithoutARangeEnd() throws Exception {
        FakeKv kv = new FakeKv();
        kv.put("/registry/nodes/n", 100, 1);
        ByteString last = ByteString.copyFrom(new byte[] {-1, 'a'});
        kv.rows.put(last, KeyValue.newBuilder().setKey(last).build());
        List<Usage> kinds = SpaceEstimate.of(new KeyReader(kv), KubernetesPrefixes.DEFAULT);
        assertThat(kinds.stream().mapToLong(Usage::getKeys).sum()).isEqualTo(2);
    }

    @Test
    void longNamesAreCountedButNotAllKept() throws Exception {
        FakeKv kv = new FakeKv();
        for (int i = 0; i < 60; i++) {
            kv.put("/registry/pods/" + "n".repeat(100_000) + i + "/pod", 1, 2);
        }
        SpaceCount count = new SpaceCount(KubernetesPrefixes.DEFAULT);

        readInPages(new KeyReader(kv), 25, count);

        assertThat(count.usage().stream().mapToLong(Usage::getKeys).sum()).isEqualTo(60);
        assertThat(count.usage().stream().mapToLong(Usage::getSerializedSize).sum())
                .isLessThan(3 << 20);
        assertThat(count.largest().stream().map(object -> object.getKey().size()))
                .containsOnly(2_048);
    }
}

package io.garboard.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.console.wire.ObjectResponse;
import io.garboard.console.wire.ObjectVersion;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.core.service.MemberMetric;
import io.garboard.core.service.MemberMetrics;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ObjectHistoryTest {

    private static final ByteString KEY = ByteString.copyFromUtf8("/registry/configmaps/shop/settings");

    /** A watch that has caught up once the test's responses are queued. */
    private static final class FakeStream implements WatchStream {
        final Queue<WatchResponse> responses = new ArrayDeque<>();
        long startRevision;
        boolean closed;

        void deleted(long revision) {
            responses.add(WatchResponse.newBuilder()
                    .addEvents(Event.newBuilder()
                            .setKv(KeyValue.newBuilder().setKey(KEY).setModRevision(revision))
                            .build()
                            .toByteString())
                    .build());
        }

        @Override
        public void create(WatchCreateRequest request) {
            startRevision = request.getStartRevision();
        }

        @Override
        public void cancel(long watchId) {}

        @Override
        public void requestProgress() {
            responses.add(WatchResponse.newBuilder().setWatchId(-1).build());
        }

        @Override
        public @Nullable WatchResponse poll() {
            return responses.poll();
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    private final FakeStream stream = new FakeStream();
    private final Deletions deletions = new Deletions((context, onReady) -> stream, new MemberMetrics() {
        @Override
        public long value(MemberMetric metric) {
            return metric == MemberMetric.COMPACT_REVISION ? 100 : 900;
        }

        @Override
        public Map<String, Long> learnerPromotionsFailed() {
            return Map.of();
        }
    });

    private ObjectResponse historyOf(String value, long deletedAt) throws Exception {
        FakeKv kv = new FakeKv();
        kv.deletedAt = deletedAt;
        kv.rows.put(
                KEY,
                KeyValue.newBuilder()
                        .setKey(KEY)
                        .setModRevision(500)
                        .setVersion(1)
                        .setValue(ByteString.copyFromUtf8(value))
                        .build());
        return new ObjectHistory(new KeyReader(kv), deletions, KubernetesPrefixes.DEFAULT, 2_500).of(KEY);
    }

    @Test
    void aDeletedObjectHasItsLastDeletionAndTheVersionsBefore() throws Exception {
        stream.deleted(300);
        stream.deleted(700);

        ObjectResponse history = historyOf("blue", 700);

        assertThat(history.getVersionsList())
                .extracting(version -> version.getRevision() + " " + version.getVersion() + " " + version.getYaml())
                .containsExactly("700 0 ", "500 1 blue");
        assertThat(history.getSecret()).isFalse();
        assertThat(stream.startRevision).isEqualTo(101);
        assertThat(stream.closed).isTrue();
    }

    @Test
    void aKeyWithoutAKnownDeletionHasNoHistory() throws Exception {
        assertThat(historyOf("blue", 700).getVersionsList()).isEmpty();

        // A compaction ends the watch, so a later deletion may have been missed.
        stream.deleted(700);
        stream.responses.add(WatchResponse.newBuilder().setCanceled(true).build());
        assertThat(historyOf("blue", 700).getVersionsList()).isEmpty();
    }

    @Test
    void largeVersionsEndTheHistoryEarly() throws Exception {
        ByteString key = ByteString.copyFromUtf8("/registry/configmaps/default/large");
        // The fake returns this row at every revision.
        FakeKv kv = new FakeKv();
        kv.rows.put(
                key,
                KeyValue.newBuilder()
                        .setKey(key)
                        .setModRevision(500)
                        .setValue(ByteString.copyFromUtf8("{\"data\":\"" + "x".repeat(1_000) + "\"}"))
                        .build());

        var history = new ObjectHistory(new KeyReader(kv), deletions, KubernetesPrefixes.DEFAULT, 2_500).of(key);

        assertThat(history.getVersionsCount()).isEqualTo(3);
    }

    @Test
    void aSecretUnderAnotherKeyIsHiddenEvenIfItsYamlIsCutBeforeItsKind() throws Exception {
        ObjectResponse history = historyOf(
                "{\"apiVersion\":\"v1\",\"kind\":\"Secret\",\"metadata\":{},\"data\":{\"a\":\"" + "x".repeat(300_000)
                        + "\"}}",
                0);

        assertThat(history.getSecret()).isTrue();
        assertThat(history.getVersionsList())
                .isNotEmpty()
                .extracting(ObjectVersion::getYaml)
                .containsOnly("");
    }
}

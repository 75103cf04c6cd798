package io.garboard.console.changes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.garboard.console.wire.Change;
import io.garboard.console.wire.ChangesResponse;
import io.garboard.core.service.RequestContext;
import io.garboard.core.service.WatchService;
import io.garboard.core.service.WatchStream;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecentChangesTest {

    private static final ByteString PODS = ByteString.copyFromUtf8("/registry/pods/");

    /** A stream whose responses the test makes. */
    private static final class FakeStream implements WatchStream {
        private final Deque<WatchResponse> responses = new ArrayDeque<>();
        private final List<WatchCreateRequest> watches = new ArrayList<>();
        private boolean closed;

        void happen(String key, long revision, long version) {
            KeyValue kv = KeyValue.newBuilder()
                    .setKey(ByteString.copyFromUtf8(key))
                    .setModRevision(revision)
                    .setVersion(version)
                    .setValue(ByteString.copyFrom(new byte[version == 0 ? 0 : 70]))
                    .build();
            responses.add(WatchResponse.newBuilder()
                    .addEvents(Event.newBuilder().setKv(kv).build().toByteString())
                    .build());
        }

        @Override
        public void create(WatchCreateRequest request) {
            watches.add(request);
        }

        @Override
        public void cancel(long watchId) {}

        @Override
        public void requestProgress() {}

        @Override
        public @Nullable WatchResponse poll() {
            return responses.poll();
        }

        @Override
        public void close() {
            closed = true;
        }
    }

    private final List<FakeStream> streams = new ArrayList<>();
    private final WatchService watch = (RequestContext context, Runnable onReady) -> {
        FakeStream stream = new FakeStream();
        streams.add(stream);
        return stream;
    };
    private final AtomicLong millis = new AtomicLong(1);
    private final RecentChanges changes = new RecentChanges(watch, () -> Instant.ofEpochMilli(millis.get()));

    @Test
    void theLatestComesFirst() throws Exception {
        assertThat(changes.poll(PODS)).isEqualTo(ChangesResponse.getDefaultInstance());
        assertThat(streams.get(0).watches).singleElement().satisfies(request -> {
            assertThat(request.getKey()).isEqualTo(PODS);
            assertThat(request.getRangeEnd().toStringUtf8()).isEqualTo("/registry/pods0");
        });
        streams.get(0).happen("/registry/pods/ns/a", 5, 1);
        streams.get(0).happen("/registry/pods/ns/a", 6, 0);
        ChangesResponse answer = changes.poll(PODS);
        assertThat(answer.getCount()).isEqualTo(2);
        assertThat(answer.getChangesList().stream().map(Change::getRevision)).containsExactly(6L, 5L);
        assertThat(answer.getChangesList().stream().map(Change::getBytes)).containsExactly(0L, 70L);
        assertThat(streams).hasSize(1);
    }

    @Test
    void numberOfKeptChangesIsBounded() throws Exception {
        changes.poll(PODS);
        for (int i = 1; i <= 500; i++) {
            streams.get(0).happen("/registry/pods/ns/a", i, i);
        }
        ChangesResponse answer = changes.poll(PODS);
        assertThat(answer.getCount()).isEqualTo(500);
        assertThat(answer.getChangesList()).hasSize(100);
        assertThat(answer.getChanges(0).getRevision()).isEqualTo(500);
    }

    /** Whoever asks every two seconds cannot read more, and the member need not read them from history. */
    @Test
    void largeBacklogIsSkippedByReopeningTheWatch() throws Exception {
        changes.poll(PODS);
        for (int i = 1; i <= 30_000; i++) {
            streams.get(0).happen("/registry/pods/ns/a", i, i);
        }
        changes.poll(PODS);
        assertThat(streams).hasSize(2);
        assertThat(streams.get(0).closed).isTrue();
        streams.get(1).happen("/registry/pods/ns/b", 40_000, 1);
        assertThat(changes.poll(PODS).getChanges(0).getRevision()).isEqualTo(40_000);
    }

    @Test
    void watchOfUnusedPrefixIsClosed() throws Exception {
        changes.poll(PODS);
        millis.addAndGet(31_000);
        changes.sweep();
        assertThat(streams.get(0).closed).isTrue();
    }

    @Test
    void prefixesAreBounded() throws Exception {
        for (int i = 0; i < 16; i++) {
            changes.poll(ByteString.copyFromUtf8("p" + i));
        }
        assertThatThrownBy(() -> changes.poll(PODS)).isInstanceOf(IOException.class);
        assertThat(changes.poll(ByteString.copyFromUtf8("p3"))).isEqualTo(ChangesResponse.getDefaultInstance());
        changes.close();
        assertThat(streams).allMatch(stream -> stream.closed);
    }

    @Test
    void aLongKeyIsCutShort() throws Exception {
        changes.poll(PODS);
        streams.get(0).happen("/registry/pods/" + "k".repeat(100_000), 5, 1);

        assertThat(changes.poll(PODS).getChanges(0).getKey().size()).isEqualTo(2_048);
    }
}

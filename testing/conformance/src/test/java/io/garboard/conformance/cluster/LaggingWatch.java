package io.garboard.conformance.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.garboard.conformance.harness.EtcdClient;
import io.garboard.etcd.mvcc.Event;
import io.garboard.etcd.mvcc.KeyValue;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.rpc.RangeResponse;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchGrpc;
import io.garboard.etcd.rpc.WatchProgressRequest;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A watcher of the {@link Generations} that reads in bursts, takes fragments, asks for progress, and resumes after what
 * it was last told. So an event that a progress notification overtakes is missed. Used by one thread.
 */
final class LaggingWatch {

    private static final int RESPONSES_PER_STREAM = 12;
    private static final WatchRequest PROGRESS = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    /** Everything up to this revision was seen; 0 before the first read, and after a compaction has passed it. */
    private long revision;

    private long generation;

    /** Follows one stream for a while, and returns the number of fragments that it saw. */
    int follow(EtcdClient client, SplittableRandom random, Runnable whileWaiting) throws InterruptedException {
        if (revision == 0) {
            RangeResponse now = client.kv()
                    .range(RangeRequest.newBuilder().setKey(Generations.key(0)).build());
            generation = now.getKvs(0).getVersion();
            revision = now.getHeader().getRevision();
        }
        Thread.sleep(random.nextInt(3_000));
        int fragments = 0;
        List<Event> joined = new ArrayList<>();
        try (var call = new PacedCall<>(client, WatchGrpc.getWatchMethod(), create(), whileWaiting)) {
            for (int i = 0; i < RESPONSES_PER_STREAM || !joined.isEmpty(); i++) {
                WatchResponse response = call.next();
                assertThat(response).as("a watch ends only with an error").isNotNull();
                if (response.getCanceled()) {
                    assertThat(response.getCompactRevision())
                            .as(response.getCancelReason())
                            .isGreaterThan(revision + 1);
                    revision = 0;
                    break;
                }
                joined.addAll(response.getEventsList());
                if (response.getFragment()) {
                    fragments++;
                } else if (!joined.isEmpty()) {
                    take(joined);
                    joined.clear();
                } else if (!response.getCreated()) {
                    revision = Math.max(revision, response.getHeader().getRevision());
                }
                if (random.nextInt(3) == 0) {
                    call.send(PROGRESS);
                }
                Thread.sleep(random.nextInt(12) == 0 ? 2_000 : 0);
            }
        }
        return fragments;
    }

    private WatchRequest create() {
        return WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(Generations.ALL.getKey())
                        .setRangeEnd(Generations.ALL.getRangeEnd())
                        .setStartRevision(revision + 1)
                        .setPrevKv(true)
                        .setFragment(true))
                .build();
    }

    private void take(List<Event> events) {
        assertThat(events.size() % Generations.HOT_KEYS)
                .as("events of a split revision")
                .isZero();
        for (int i = 0; i < events.size(); i++) {
            KeyValue row = events.get(i).getKv();
            int number = i % Generations.HOT_KEYS;
            if (number == 0) {
                assertThat(row.getModRevision()).as("an event's revision").isGreaterThan(revision);
                revision = row.getModRevision();
                generation++;
            }
            assertThat(row.getModRevision()).isEqualTo(revision);
            Generations.check(row, number, generation);
            // A compaction may have taken the previous value.
            if (events.get(i).hasPrevKv()) {
                Generations.check(events.get(i).getPrevKv(), number, generation - 1);
            }
        }
    }
}

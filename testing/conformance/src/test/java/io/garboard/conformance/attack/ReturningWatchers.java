package io.garboard.conformance.attack;

import com.google.protobuf.ByteString;
import io.garboard.conformance.harness.Await;
import io.garboard.conformance.harness.EtcdClient;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Watchers that come back at once, each from where it had got to, many on each connection's one stream, as etcd's client
 * has them. Each of them sees all that it missed.
 */
final class ReturningWatchers {

    private static final int CONNECTIONS = 8;
    private static final int WATCHERS_EACH = 1_250;
    private static final int MISSED = 10;
    private static final String KEY = Victim.PREFIX + "watched";
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private ReturningWatchers() {}

    /** Once at least, and again while there is time. */
    static void run(Victim victim, long untilNanos) {
        try (EtcdClient writer = victim.connect()) {
            do {
                long first = 0;
                for (int i = 0; i < MISSED; i++) {
                    long revision = writer.kv()
                            .withWaitForReady()
                            .put(Victim.put(KEY, ByteString.EMPTY))
                            .getHeader()
                            .getRevision();
                    first = first == 0 ? revision : first;
                }
                comeBack(victim, first);
            } while (System.nanoTime() < untilNanos);
        }
    }

    private static void comeBack(Victim victim, long from) {
        WatchRequest request = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(KEY))
                        .setStartRevision(from))
                .build();
        Seen seen = new Seen();
        List<EtcdClient> clients = new ArrayList<>();
        try {
            for (int i = 0; i < CONNECTIONS; i++) {
                EtcdClient client = victim.connect();
                clients.add(client);
                StreamObserver<WatchRequest> watchers = client.watch().watch(seen);
                for (int j = 0; j < WATCHERS_EACH; j++) {
                    watchers.onNext(request);
                }
            }
            long events = (long) CONNECTIONS * WATCHERS_EACH * MISSED;
            Await.until(TIMEOUT, () -> seen + " of " + events, () -> seen.isAll(events));
        } finally {
            seen.leaving = true;
            clients.forEach(EtcdClient::close);
        }
    }

    /** All watchers' events together. */
    private static final class Seen implements StreamObserver<WatchResponse> {

        private final AtomicLong events = new AtomicLong();
        private volatile String failure = "";
        private volatile boolean leaving;

        boolean isAll(long count) {
            if (!failure.isEmpty()) {
                throw new AssertionError(this);
            }
            return events.get() == count;
        }

        @Override
        public void onNext(WatchResponse response) {
            events.addAndGet(response.getEventsCount());
            if (response.getCanceled()) {
                failure = response.getCancelReason();
            }
        }

        @Override
        public void onError(Throwable cause) {
            failure = leaving ? failure : cause.toString();
        }

        @Override
        public void onCompleted() {
            failure = "the stream was completed";
        }

        @Override
        public String toString() {
            return events + " events " + failure;
        }
    }
}

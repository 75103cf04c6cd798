package io.garboard.bench.workload;

import io.garboard.bench.load.Latencies;
import io.garboard.bench.load.LoadResult;
import io.garboard.bench.load.WrongResponseException;
import io.garboard.bench.wire.CallListener;
import io.garboard.bench.wire.GrpcClient;
import io.garboard.bench.wire.RpcMethod;
import io.garboard.etcd.rpc.WatchResponse;
import java.io.IOException;
import java.util.List;
import org.HdrHistogram.Histogram;

/** Measures 1,000 watch streams on one prefix. An operation is one delivered event, timed from its put. */
final class WatchFanoutWorkload implements Workload {

    private static final int WATCHERS = 1_000;
    private static final int CONNECTIONS = 10;

    @Override
    public String name() {
        return "watch-fanout";
    }

    @Override
    public String summary() {
        return "1,000 watchers on one prefix receive every put; an operation is a delivered event";
    }

    @Override
    public List<Integer> defaultInFlight() {
        return List.of(1);
    }

    @Override
    public List<Figures> run(Session session) throws IOException {
        try (Fanout fanout = new Fanout(session)) {
            fanout.putFor(session.warmUpNanos());
            Measurement measurement = Measurement.start(session);
            return List.of(measurement.end("", fanout.putFor(session.durationNanos()), 0));
        }
    }

    private static final class Fanout implements CallListener, AutoCloseable {
        private static final int PUT_TAG = -1;
        private static final int KEYS = 1000;

        private final Keys keys;
        private final byte[] value;
        private final int watchers;
        private final GrpcClient client;
        private final Histogram latencies = Latencies.histogram();
        /** A ring buffer with the send time of each put whose events have not all arrived. */
        private final long[] putNanos;

        private long created;
        private long events;
        private long sent;
        private long acknowledged;

        Fanout(Session session) throws IOException {
            keys = session.keys();
            value = Keys.value(session.seed(), session.valueSizeBytes()).toByteArray();
            putNanos = new long[session.inFlight()];
            watchers = session.scaled(WATCHERS);
            int connections = Math.min(CONNECTIONS, watchers);
            client = session.client(connections, this);
            byte[] create = Watchers.create(keys.from(), keys.to(), 0);
            for (int i = 0; i < watchers; i++) {
                client.stream(i % connections, RpcMethod.WATCH, i, create);
            }
            Waiting.until(client, () -> created == watchers, "watchers to be created");
        }

        LoadResult putFor(long nanos) throws IOException {
            latencies.reset();
            long start = System.nanoTime();
            long before = events;
            // Put at least once, even if the machine stalls past the deadline: a run without events measures nothing.
            do {
                Waiting.until(client, this::mayPut, "events and acknowledgements");
                putNanos[(int) (sent % putNanos.length)] = System.nanoTime();
                client.call(0, RpcMethod.PUT, PUT_TAG, Puts.encode(keys.podBytes((int) (sent++ % KEYS)), value));
            } while (System.nanoTime() - start < nanos);
            long wanted = sent * watchers;
            Waiting.until(client, () -> events >= wanted && acknowledged == sent, "the last events");
            if (events != wanted) {
                throw new WrongResponseException(events + " events (expected: " + wanted + ")");
            }
            return LoadResult.of(events - before, System.nanoTime() - start, latencies);
        }

        private boolean mayPut() {
            return sent - acknowledged < putNanos.length && sent - events / watchers < putNanos.length;
        }

        @Override
        public void message(int tag, byte[] buffer, int offset, int length) {
            if (tag == PUT_TAG) {
                return;
            }
            if (WireScan.varint(WatchResponse.CREATED_FIELD_NUMBER, buffer, offset, length) == 1) {
                created++;
                return;
            }
            int count = WireScan.count(WatchResponse.EVENTS_FIELD_NUMBER, buffer, offset, length);
            long now = System.nanoTime();
            for (int i = 0; i < count; i++) {
                // Assumes that each put reaches all watchers before the next one does, as with one put in flight.
                Latencies.record(latencies, now - putNanos[(int) (events++ / watchers % putNanos.length)]);
            }
        }

        @Override
        public void closed(int tag, int grpcStatus, String grpcMessage) {
            if (tag != PUT_TAG || grpcStatus != 0) {
                throw new WrongResponseException("a call ended with status " + grpcStatus + ": " + grpcMessage);
            }
            acknowledged++;
        }

        @Override
        public void close() throws IOException {
            client.close();
        }
    }
}

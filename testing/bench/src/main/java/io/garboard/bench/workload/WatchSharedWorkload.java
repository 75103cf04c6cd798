package io.garboard.bench.workload;

import com.google.protobuf.InvalidProtocolBufferException;
import io.garboard.bench.load.LoadResult;
import io.garboard.bench.load.WrongAnswerException;
import io.garboard.bench.wire.CallListener;
import io.garboard.bench.wire.GrpcClient;
import io.garboard.bench.wire.RpcMethod;
import io.garboard.etcd.rpc.WatchCreateRequest;
import io.garboard.etcd.rpc.WatchRequest;
import io.garboard.etcd.rpc.WatchResponse;
import java.io.IOException;
import java.util.List;

/**
 * The fan-out as etcd's Go client sees it. Unlike the other workloads, this one models the client's cost for each response: that
 * is the limit, so what counts is how many events the server packs into one.
 */
final class WatchSharedWorkload implements Workload {

    private static final int WATCHERS = 1_000;
    private static final int STREAMS = 8;
    private static final int BACKLOG_PUTS = 50;
    private static final int KEYS = 800;

    @Override
    public String name() {
        return "watch-shared";
    }

    @Override
    public String summary() {
        return "1,000 watchers on eight streams, read at the pace of etcd's Go client; values of 8 bytes";
    }

    @Override
    public List<Integer> defaultInFlight() {
        return List.of(STREAMS);
    }

    @Override
    public List<Figures> run(Session session) throws IOException {
        try (Fanout fanout = new Fanout(session)) {
            var unused = fanout.putFor(session.warmUpNanos());
            Measurement measurement = Measurement.start(session);
            return List.of(measurement.end("", fanout.putFor(session.durationNanos()), 0));
        }
    }

    private static final class Fanout implements CallListener, AutoCloseable {
        private static final int PUT_TAG = -1;

        private final int puts;
        private final int watchers;
        private final int streams;
        private final WatchConsumers consumers;
        private final GrpcClient client;

        private long created;
        private long sent;
        private long acknowledged;

        Fanout(Session session) throws IOException {
            this.puts = session.inFlight();
            this.watchers = session.scaled(WATCHERS);
            this.streams = Math.min(watchers, STREAMS);
            this.consumers = new WatchConsumers(watchers);
            this.client = session.client(streams, this);
            int[] ids = new int[streams];
            for (int i = 0; i < watchers; i++) {
                int stream = i % streams;
                if (i < streams) {
                    ids[stream] = client.stream(stream, RpcMethod.WATCH, stream, create(i + 1));
                } else {
                    client.send(stream, ids[stream], create(i + 1));
                }
            }
            Waiting.until(client, () -> created == watchers, "watchers to be created");
        }

        private static byte[] create(int id) {
            return WatchRequest.newBuilder()
                    .setCreateRequest(WatchCreateRequest.newBuilder()
                            .setKey(Keys.ALL_FROM)
                            .setRangeEnd(Keys.ALL_TO)
                            .setWatchId(id))
                    .build()
                    .toByteArray();
        }

        LoadResult putFor(long nanos) throws IOException {
            consumers.latencies().reset();
            long start = System.nanoTime();
            long before = consumers.events();
            do {
                Waiting.until(client, this::mayPut, "events and acknowledgements");
                byte[] put = Puts.encode(Keys.podBytes((int) (sent % KEYS)), WatchConsumers.value(System.nanoTime()));
                client.call((int) (sent++ % streams), RpcMethod.PUT, PUT_TAG, put);
            } while (System.nanoTime() - start < nanos);
            long wanted = sent * watchers;
            Waiting.until(client, () -> consumers.events() >= wanted && acknowledged == sent, "the last events");
            if (consumers.events() != wanted) {
                throw new WrongAnswerException(consumers.events() + " events (expected: " + wanted + ")");
            }
            return LoadResult.of(wanted - before, System.nanoTime() - start, consumers.latencies());
        }

        private boolean mayPut() {
            return sent - acknowledged < puts && acknowledged - consumers.events() / watchers < BACKLOG_PUTS;
        }

        @Override
        public void message(int tag, byte[] buffer, int offset, int length) {
            if (tag == PUT_TAG) {
                return;
            }
            try {
                WatchResponse response = WatchResponse.parser().parseFrom(buffer, offset, length);
                if (response.getCreated()) {
                    created++;
                } else {
                    consumers.consume(response);
                }
            } catch (InvalidProtocolBufferException e) {
                throw new WrongAnswerException("the server's WatchResponse cannot be decoded: " + e.getMessage());
            }
        }

        @Override
        public void closed(int tag, int grpcStatus, String grpcMessage) {
            if (tag != PUT_TAG || grpcStatus != 0) {
                throw new WrongAnswerException("a call ended with status " + grpcStatus + ": " + grpcMessage);
            }
            acknowledged++;
        }

        @Override
        public void close() throws IOException {
            client.close();
        }
    }
}

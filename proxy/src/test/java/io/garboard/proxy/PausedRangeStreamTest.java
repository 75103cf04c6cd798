package io.garboard.proxy;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.etcd.rpc.KVGrpc.KVFutureStub;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** kube-apiserver reads a RangeStream at its watcher's pace, on the connection that its other lists use. */
@Timeout(120)
final class PausedRangeStreamTest {
    private static final int MIB = 1 << 20;
    private static final int LIST_STREAM = 1_001;
    private static final RangeRequest ALL = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .build();

    private final RunningProxy proxy =
            new RunningProxy(config -> config.connections(new ConnectionLimits(1_000, 20_000, 2 * MIB, 64 * MIB)));
    private final int[] dataBytes = new int[LIST_STREAM + 1];
    private final List<Integer> resets = new ArrayList<>();

    @AfterEach
    void close() {
        try (proxy) {
            proxy.assertNothingLeaks();
        }
    }

    @Test
    void pausedStreamsHoldUpNoListAndFinishLater() throws Exception {
        store(200, 5_000);
        try (RawHttp2 client = new RawHttp2(proxy.url().port())) {
            listBesidePausedStreams(client, 100);
            assertThat(resets).isEmpty();

            for (int stream = 1; stream < 200; stream += 2) {
                readToEnd(client, stream);
                assertThat(dataBytes[stream]).isBetween(200 * 5_000, 201 * 5_020);
            }
        }
    }

    /** A chunk has at least one row, so these streams do fill the connection's buffer. */
    @Test
    void onlyAsManyStreamsWithHugeRowsAreResetAsTheListNeeds() throws Exception {
        store(2, 1_000_000);
        try (RawHttp2 client = new RawHttp2(proxy.url().port())) {
            listBesidePausedStreams(client, 3);
            assertThat(resets).containsExactly(1);

            readToEnd(client, 5);
            assertThat(dataBytes[5]).isGreaterThan(2_000_000);
        }
    }

    private void store(int rows, int valueBytes) throws Exception {
        KVFutureStub kv = proxy.client(KVFutureStub.class);
        for (int i = 0; i < rows; i++) {
            kv.put(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("k" + i))
                            .setValue(ByteString.copyFrom(new byte[valueBytes]))
                            .build())
                    .get(90, SECONDS);
        }
    }

    private void listBesidePausedStreams(RawHttp2 client, int streams) throws IOException {
        client.openConnectionWindow();
        for (int stream = 1; stream < 2 * streams; stream += 2) {
            client.call(stream, "/etcdserverpb.KV/RangeStream");
            client.message(stream, ALL.toByteArray(), true);
            client.flush();
            while (dataBytes[stream] < 65_535) {
                read(client);
            }
        }
        client.call(LIST_STREAM, "/etcdserverpb.KV/Range");
        client.message(LIST_STREAM, ALL.toByteArray(), true);
        readToEnd(client, LIST_STREAM);
        assertThat(dataBytes[LIST_STREAM]).isGreaterThan(1_000_000);
    }

    private void readToEnd(RawHttp2 client, int stream) throws IOException {
        client.openWindow(stream);
        client.flush();
        RawHttp2.Frame frame = read(client);
        while (frame.stream() != stream || !frame.endsStream()) {
            frame = read(client);
        }
    }

    private RawHttp2.Frame read(RawHttp2 client) throws IOException {
        RawHttp2.Frame frame = client.read();
        dataBytes[frame.stream()] +=
                frame.type() == RawHttp2.DATA ? frame.payload().remaining() : 0;
        if (frame.type() == RawHttp2.RST_STREAM) {
            resets.add(frame.stream());
        }
        return frame;
    }
}

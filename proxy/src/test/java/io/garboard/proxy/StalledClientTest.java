package io.garboard.proxy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.member.Eventually;
import io.garboard.etcd.rpc.KVGrpc.KVFutureStub;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.proxy.fake.FakeKv;
import io.garboard.proxy.transport.ClientConnection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Clients that stop reading or sending, on real sockets, and what the others notice. */
@Timeout(120)
final class StalledClientTest {

    private static final int MIB = 1 << 20;
    private static final ByteString KEY = ByteString.copyFromUtf8("k");

    /** Sorted, so that all of it is buffered at once. */
    private static final RangeRequest LIST = RangeRequest.newBuilder()
            .setKey(KEY)
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .setSortTarget(RangeRequest.SortTarget.MOD)
            .setSortOrder(RangeRequest.SortOrder.ASCEND)
            .build();

    private static final String JSON_LIST = "{\"key\":\"aw==\",\"range_end\":\"bA==\"}";

    private final RunningProxy proxy =
            new RunningProxy(config -> config.connections(new ConnectionLimits(1_000, 20_000, 2 * MIB, 2 * MIB)));
    private final KVFutureStub other = proxy.client(KVFutureStub.class);
    private final List<RawHttp2> clients = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        for (RawHttp2 client : clients) {
            client.close();
        }
        try (proxy) {
            proxy.assertNothingLeaks();
        }
    }

    private RawHttp2 connect() throws IOException {
        RawHttp2 client = new RawHttp2(proxy.url().port());
        clients.add(client);
        client.readUntil(RawHttp2.SETTINGS);
        client.frame(RawHttp2.SETTINGS, RawHttp2.ACK, 0, new byte[0]);
        return client;
    }

    private static PutRequest put(String key, int valueBytes) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
    }

    private void store(int values) throws Exception {
        for (int i = 0; i < values; i++) {
            other.put(put("k" + i, 1_000_000)).get(90, SECONDS);
        }
    }

    private static void list(RawHttp2 client, int stream) throws IOException {
        client.call(stream, "/etcdserverpb.KV/Range");
        client.message(stream, LIST.toByteArray(), true);
        client.flush();
    }

    @Test
    void anUnreadListIsResetAndItsConnectionKeepsItsWatch() throws Exception {
        store(3);
        RawHttp2 frozen = connect();
        frozen.call(1, "/etcdserverpb.Watch/Watch");
        list(frozen, 3);
        frozen.readUntil(RawHttp2.DATA);

        assertThat(other.range(LIST).get(90, SECONDS).getKvsCount()).isEqualTo(3);

        assertThat(frozen.readUntil(RawHttp2.RST_STREAM).stream()).isEqualTo(3);
        frozen.ping();
        frozen.flush();
        frozen.readUntil(RawHttp2.PING);
        assertThat(proxy.member.watch().streams).hasSize(1);
    }

    /** As etcdctl does. Together they read several times the limit of all buffers. */
    @ParameterizedTest
    @ValueSource(ints = {70_000, 200_000})
    void clientsThatReadAListAndDisconnectLeaveRoomForTheNext(int valueBytes) throws Exception {
        other.put(put("k", valueBytes)).get(90, SECONDS);
        for (int i = 0; i < 3 * 2 * MIB / valueBytes; i++) {
            try (RawHttp2 client = connect()) {
                client.openWindows();
                list(client, 1);
                int dataBytes = 0;
                for (RawHttp2.Frame frame = client.read(); !frame.endsStream(); frame = client.read()) {
                    dataBytes += frame.type() == RawHttp2.DATA ? frame.payload().remaining() : 0;
                }
                assertThat(dataBytes).isGreaterThan(valueBytes);
            }
        }
    }

    /** The HTTP library ends the calls of an HTTP/1.1 connection only some time after it has closed. */
    @Test
    void theListOfAnHttp1ClientThatDisconnectsIsNotReadIntoFullBuffers() throws Exception {
        fillBuffers();
        RawHttp1 client = new RawHttp1(proxy.url().port());
        client.send("POST /v3/kv/range HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: " + JSON_LIST.length()
                + "\r\n\r\n" + JSON_LIST);
        assertThatClosingCancelsTheList(client);
    }

    @Test
    void theJsonListOfAnHttp2ClientThatDisconnectsIsNotReadIntoFullBuffers() throws Exception {
        fillBuffers();
        RawHttp2 client = connect();
        client.call(1, "/v3/kv/range");
        client.frame(RawHttp2.DATA, RawHttp2.END_STREAM, 1, JSON_LIST.getBytes(UTF_8));
        client.flush();
        assertThatClosingCancelsTheList(client);
    }

    /** A stalled client would be reset after a few seconds, whereas these bytes stay. */
    private void fillBuffers() throws Exception {
        store(1);
        ((ClientConnection) proxy.member.kv().context.room()).responseCreated(2 * MIB);
    }

    private void assertThatClosingCancelsTheList(AutoCloseable client) throws Exception {
        FakeKv kv = proxy.member.kv();
        Eventually.holds("the list waits", () -> proxy.gauge("garboard_client_waiting_reads") == 1);
        assertThat(proxy.gauge("garboard_client_buffered_bytes")).isGreaterThanOrEqualTo(2 * MIB);
        assertThat(proxy.gauge("garboard_client_connections")).isEqualTo(2);
        client.close();
        Eventually.holds("the list waits no longer", () -> kv.reads.get() + kv.cancelledReads.get() > 0);
        assertThat(kv.reads).hasValue(0);
        ((ClientConnection) kv.context.room()).responseDequeued(2 * MIB);
    }

    /** The connection is busy, so only the stream stands still. */
    @Test
    void aListThatABusyClientLeavesUnreadIsReset() throws Exception {
        store(3);
        other.put(put("a", 50_000)).get(90, SECONDS);
        RawHttp2 client = connect();
        client.openConnectionWindow();
        list(client, 1);
        client.readUntil(RawHttp2.DATA);
        var listed = other.range(LIST);
        byte[] get = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("a"))
                .build()
                .toByteArray();
        boolean reset = false;
        for (int stream = 3; !reset; stream += 2) {
            client.call(stream, "/etcdserverpb.KV/Range");
            client.message(stream, get, true);
            client.flush();
            for (RawHttp2.Frame frame = client.read(); !frame.endsStream(); frame = client.read()) {
                reset |= frame.type() == RawHttp2.RST_STREAM && frame.stream() == 1;
            }
            Thread.sleep(50);
        }
        assertThat(listed.get(90, SECONDS).getKvsCount()).isEqualTo(3);
    }

    /** What has passed flow control can only be dropped with its connection. */
    @Test
    void aConnectionWhoseSocketIsFullIsClosed() throws Exception {
        store(20);
        RawHttp2 frozen = connect();
        frozen.openWindows();
        frozen.call(1, "/etcdserverpb.Watch/Watch");
        list(frozen, 3);
        frozen.readUntil(RawHttp2.DATA);

        assertThat(other.range(LIST).get(90, SECONDS).getKvsCount()).isEqualTo(20);
        Eventually.holds("its watch has ended", proxy.member.watch().streams::isEmpty);
    }

    /** HTTP/2 would wait until its GOAWAY is written. */
    @ParameterizedTest
    @ValueSource(strings = {"too many pings", "a protocol error"})
    void aConnectionThatFailsIsClosedAlthoughItsSocketIsFull(String fault) throws Exception {
        try (RunningProxy roomy = new RunningProxy();
                RawHttp2 frozen = new RawHttp2(roomy.url().port())) {
            for (int i = 0; i < 20; i++) {
                roomy.client(KVFutureStub.class).put(put("k" + i, 1_000_000)).get(90, SECONDS);
            }
            frozen.openWindows();
            frozen.call(1, "/etcdserverpb.Watch/Watch");
            list(frozen, 3);
            frozen.readUntil(RawHttp2.DATA);
            if (fault.equals("too many pings")) {
                for (int i = 0; i < 10; i++) {
                    frozen.ping();
                }
            } else {
                frozen.frame(RawHttp2.WINDOW_UPDATE, 0, 0, new byte[3]);
            }
            frozen.flush();
            Eventually.holds("its watch has ended", roomy.member.watch().streams::isEmpty);
        }
    }

    @Test
    void anUnfinishedUploadIsEndedWhenAnotherWaitsForItsMemory() throws Exception {
        RawHttp2 frozen = connect();
        beginUpload(frozen);
        assertThat(frozen.readUntil(RawHttp2.WINDOW_UPDATE)).isNotNull();
        frozen.ping();
        frozen.flush();
        frozen.readUntil(RawHttp2.PING);

        Eventually.holds("it has a reservation", () -> proxy.gauge("garboard_client_reserved_bytes") >= 1_000_000);
        // It has not filled its window, so it cannot pass.
        RawHttp2 waiting = connect();
        beginUpload(waiting);
        RawHttp2.Frame update = waiting.readUntil(RawHttp2.WINDOW_UPDATE);
        while (update.stream() != 1) {
            update = waiting.readUntil(RawHttp2.WINDOW_UPDATE);
        }

        assertThat(frozen.decode(frozen.readUntil(RawHttp2.HEADERS)).get("grpc-message"))
                .as("the error after which etcd's client repeats a write")
                .hasToString("there is no connection available");
    }

    private static void beginUpload(RawHttp2 client) throws IOException {
        client.call(1, "/etcdserverpb.KV/Put");
        client.frame(
                RawHttp2.DATA,
                0,
                1,
                ByteBuffer.allocate(16_000).putInt(1, 1_000_000).array());
        client.flush();
    }

    @Test
    void aPutOf100KilobytesNeedsNoWindowUpdate() throws Exception {
        try (RawHttp2 client = new RawHttp2(proxy.url().port())) {
            ByteBuffer settings = client.readUntil(RawHttp2.SETTINGS).payload();
            int window = 65_535;
            while (settings.hasRemaining()) {
                boolean isWindow = settings.getShort() == 4;
                int value = settings.getInt();
                window = isWindow ? value : window;
            }
            byte[] put = put("k", 100_000).toByteArray();
            assertThat(window).isGreaterThan(put.length + 5);

            client.frame(RawHttp2.SETTINGS, RawHttp2.ACK, 0, new byte[0]);
            client.call(1, "/etcdserverpb.KV/Put");
            client.message(1, put, true);
            client.flush();
            assertThat(client.readUntil(RawHttp2.DATA).stream()).isEqualTo(1);
        }
    }
}

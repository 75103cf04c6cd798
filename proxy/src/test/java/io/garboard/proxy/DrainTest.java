package io.garboard.proxy;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.garboard.core.member.Eventually;
import io.garboard.etcd.rpc.KVGrpc.KVFutureStub;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.etcd.rpc.PutResponse;
import io.garboard.etcd.rpc.RangeRequest;
import io.garboard.etcd.wire.WatchResponse;
import java.net.ConnectException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DrainTest {

    private static final PutRequest PUT =
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

    @Test
    void callsUnderWayAreAnsweredBeforeTheEnd() throws Exception {
        BlockingQueue<Runnable> answers = new LinkedBlockingQueue<>();
        try (RunningProxy proxy = new RunningProxy()) {
            proxy.member.kv.executor = answers::add;
            ListenableFuture<PutResponse> put = proxy.client(KVFutureStub.class).put(PUT);
            Runnable answer = answers.poll(90, SECONDS);
            assertThat(answer).isNotNull();
            CompletableFuture<Boolean> drained = CompletableFuture.supplyAsync(() -> drain(proxy));
            assertThat(drained.isDone()).isFalse();
            answer.run();
            assertThat(drained.get(90, SECONDS)).isTrue();
            assertThat(put.get(90, SECONDS).getHeader().getRevision()).isEqualTo(2);
        }
    }

    @Test
    void aCallThatNeverEndsIsGivenUpOn() throws Exception {
        BlockingQueue<Runnable> answers = new LinkedBlockingQueue<>();
        try (RunningProxy proxy = new RunningProxy()) {
            proxy.member.kv.executor = answers::add;
            ListenableFuture<PutResponse> put = proxy.client(KVFutureStub.class).put(PUT);
            assertThat(answers.poll(90, SECONDS)).isNotNull();
            assertThat(proxy.server.drain(1)).isFalse();
            assertThat(put.isDone()).isFalse();
        }
    }

    /** The client opens its windows only once the member is stopping. */
    @ParameterizedTest
    @ValueSource(strings = {"Range", "RangeStream"})
    void aRunningListArrivesWholeAfterGoaway(String method) throws Exception {
        try (RunningProxy proxy = new RunningProxy();
                RawHttp2 client = new RawHttp2(proxy.url().port())) {
            for (int i = 0; i < 12; i++) {
                PutRequest.Builder put = PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k" + i))
                        .setValue(ByteString.copyFrom(new byte[1_000_000]));
                proxy.client(KVFutureStub.class).put(put.build()).get(90, SECONDS);
            }
            RangeRequest.Builder all =
                    RangeRequest.newBuilder().setKey(PUT.getKey()).setRangeEnd(ByteString.copyFromUtf8("l"));
            client.call(1, "/etcdserverpb.KV/" + method);
            client.message(1, all.build().toByteArray(), true);
            client.flush();
            client.decode(client.readUntil(RawHttp2.HEADERS));

            FutureTask<Boolean> stopped = stop(proxy);
            long bytes = 0;
            RawHttp2.Frame frame = client.read();
            for (; frame.type() != RawHttp2.HEADERS; frame = client.read()) {
                if (frame.type() == RawHttp2.GOAWAY) {
                    client.openWindows();
                    client.flush();
                }
                bytes += frame.type() == RawHttp2.DATA ? frame.payload().remaining() : 0;
            }

            assertThat(client.decode(frame).get("grpc-status")).hasToString("0");
            assertThat(bytes).isGreaterThan(12_000_000);
            assertThat(stopped.get(90, SECONDS)).isTrue();
        }
    }

    /** gRPC reports a reset as INTERNAL, and a lost connection as UNAVAILABLE. Only then is a list repeated. */
    @Test
    void aListThatOutlastsTheStopEndsWithItsConnection() throws Exception {
        try (RunningProxy proxy = new RunningProxy();
                RawHttp2 client = new RawHttp2(proxy.url().port())) {
            PutRequest large = PUT.toBuilder()
                    .setValue(ByteString.copyFrom(new byte[1_000_000]))
                    .build();
            proxy.client(KVFutureStub.class).put(large).get(90, SECONDS);
            client.call(1, "/etcdserverpb.KV/Range");
            client.message(
                    1, RangeRequest.newBuilder().setKey(PUT.getKey()).build().toByteArray(), true);
            client.flush();
            client.decode(client.readUntil(RawHttp2.HEADERS));

            proxy.server.stop();

            for (RawHttp2.Frame frame = client.read(); frame != null; frame = client.read()) {
                assertThat(frame.type()).isNotEqualTo(RawHttp2.RST_STREAM);
            }
        }
    }

    /** nginx repeats a write on another member only if the connection is refused. Stream 1 keeps the member from stopping. */
    @Test
    void aStoppingMemberRefusesNewConnectionsAndServesAcceptedOnes() throws Exception {
        try (RunningProxy proxy = new RunningProxy();
                RawHttp1 accepted = new RawHttp1(proxy.url().port());
                RawHttp2 client = new RawHttp2(proxy.url().port())) {
            client.call(1, "/etcdserverpb.KV/Put");
            client.ping();
            client.flush();
            client.readUntil(RawHttp2.PING);

            FutureTask<Boolean> stopped = stop(proxy);
            client.readUntil(RawHttp2.GOAWAY);

            assertThatThrownBy(() -> new RawHttp1(proxy.url().port()).close()).isInstanceOf(ConnectException.class);
            accepted.send("POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: 14\r\n\r\n{\"key\":\"aw==\"}");
            assertThat(accepted.readStatus()).isEqualTo("200");
            client.message(1, PUT.toByteArray(), true);
            client.flush();
            assertThat(stopped.get(90, SECONDS)).isTrue();
        }
    }

    /** Patroni demotes PostgreSQL if this call fails. Stream 1 keeps the member from stopping. */
    @Test
    void aStoppingMemberRenewsALeaseForAJsonClient() throws Exception {
        try (RunningProxy proxy = new RunningProxy();
                RawHttp1 json = new RawHttp1(proxy.url().port());
                RawHttp1 watch = new RawHttp1(proxy.url().port());
                RawHttp2 client = new RawHttp2(proxy.url().port())) {
            watch.send(
                    "POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: 33\r\n\r\n{\"create_request\":{\"key\":\"aw==\"}}");
            assertThat(watch.readStatus()).isEqualTo("200");
            client.call(1, "/etcdserverpb.KV/Put");
            client.ping();
            client.flush();
            client.readUntil(RawHttp2.PING);

            FutureTask<Boolean> stopped = stop(proxy);
            while (!watch.readLine().contains("server stopped")) {
                // The watch's end shows that long-lived streams are being ended.
            }

            json.send("POST /v3/lease/keepalive HTTP/1.1\r\nHost: a\r\nContent-Length: 8\r\n\r\n{\"ID\":7}");
            assertThat(json.readStatus()).isEqualTo("200");
            client.message(1, PUT.toByteArray(), true);
            client.flush();
            assertThat(stopped.get(90, SECONDS)).isTrue();
        }
    }

    private static FutureTask<Boolean> stop(RunningProxy proxy) {
        FutureTask<Boolean> stopped = new FutureTask<>(() -> {
            boolean drained = proxy.server.shutDown(60_000);
            proxy.server.stop();
            return drained;
        });
        new Thread(stopped).start();
        return stopped;
    }

    /** Stream 1 keeps the member from stopping before the client has read on. */
    @Test
    void requestsThatAreArrivingOrCrossTheFirstGoawayAreServed() throws Exception {
        try (RunningProxy proxy = new RunningProxy();
                RawHttp2 client = new RawHttp2(proxy.url().port())) {
            client.call(1, "/etcdserverpb.KV/Put");
            client.ping();
            client.flush();
            client.readUntil(RawHttp2.PING);
            FutureTask<Boolean> stopped = stop(proxy);

            assertThat(client.readUntil(RawHttp2.GOAWAY).payload().getInt()).isEqualTo(Integer.MAX_VALUE);
            RawHttp2.Frame ping = client.readUntil(RawHttp2.PING);
            client.call(3, "/etcdserverpb.KV/Put");
            client.answerPing(ping);
            assertThat(client.readUntil(RawHttp2.GOAWAY).payload().getInt()).isEqualTo(3);

            for (int stream : new int[] {3, 1}) {
                client.message(stream, PUT.toByteArray(), true);
                client.flush();
                client.decode(client.readUntil(RawHttp2.HEADERS));
                assertThat(client.decode(client.readUntil(RawHttp2.HEADERS)).get("grpc-status"))
                        .hasToString("0");
            }
            assertThat(stopped.get(90, SECONDS)).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"closed window", "full socket", "JSON"})
    void aWatcherThatDoesNotReadIsNotWaitedFor(String stall) throws Exception {
        try (RunningProxy proxy = new RunningProxy();
                RawHttp2 grpc = new RawHttp2(proxy.url().port());
                RawHttp1 json = new RawHttp1(proxy.url().port())) {
            if (stall.equals("JSON")) {
                String create = "{\"create_request\":{\"key\":\"aw==\"}}";
                json.send("POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: " + create.length() + "\r\n\r\n"
                        + create);
            } else {
                if (stall.equals("full socket")) {
                    grpc.openWindows();
                }
                grpc.call(1, "/etcdserverpb.Watch/Watch");
                grpc.flush();
            }
            Eventually.holds("it watches", () -> proxy.member.watch().streams.size() == 1);
            var stream = proxy.member.watch().streams.get(0);
            stream.push(WatchResponse.newBuilder()
                    .setCancelReason("x".repeat(20 << 20))
                    .build());
            Eventually.holds("the response is on its way", () -> stream.waiting() == 0);

            assertThat(stop(proxy).get(90, SECONDS)).as("drained in time").isTrue();
        }
    }

    private static boolean drain(RunningProxy proxy) {
        try {
            return proxy.server.drain(90_000);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }
}

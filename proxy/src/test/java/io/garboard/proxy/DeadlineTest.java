package io.garboard.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.garboard.core.error.EtcdError;
import io.garboard.core.member.Eventually;
import io.garboard.core.service.RequestContext;
import io.garboard.etcd.rpc.PutRequest;
import io.garboard.proxy.RawHttp2.Frame;
import io.netty.handler.codec.http2.Http2Headers;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Unary calls that the member does not answer in time, or that their client gives up. */
final class DeadlineTest {

    private static final String PUT = "/etcdserverpb.KV/Put";
    private static final byte[] REQUEST =
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build().toByteArray();

    private final RunningProxy proxy = new RunningProxy();
    private final BlockingQueue<Runnable> answers = new LinkedBlockingQueue<>();

    DeadlineTest() {
        proxy.member.kv.executor = answers::add;
    }

    @AfterEach
    void stop() {
        proxy.close();
    }

    @Test
    void queuedWriteIsDroppedAtItsDeadline() throws Exception {
        try (RawHttp2 client = new RawHttp2(proxy.url().port())) {
            Http2Headers end = put(client, "50m");
            assertThat(end.get("grpc-status")).hasToString("4");
            assertThat(end.get("grpc-message")).hasToString("context deadline exceeded");
            assertThat(context().tryPropose()).isFalse();
        }
    }

    /** The member is asked why, as etcd finds it out. */
    @Test
    void inFlightWriteTimesOutWithUnknownOutcome() throws Exception {
        proxy.member.kv.executor = task -> {
            assertThat(context().tryPropose()).isTrue();
            answers.add(task);
        };
        try (RawHttp2 client = new RawHttp2(proxy.url().port())) {
            Http2Headers end = put(client, "50m");
            assertThat(end.get("grpc-status")).hasToString("14");
            assertThat(end.get("grpc-message")).hasToString(EtcdError.TIMEOUT.text());
        }
    }

    @Test
    void aCallThatIsCancelledIsNeverProposed() throws Exception {
        try (RawHttp2 client = new RawHttp2(proxy.url().port())) {
            client.call(1, PUT);
            client.message(1, REQUEST, true);
            client.flush();
            assertThat(answers.poll(90, TimeUnit.SECONDS)).isNotNull();
            client.reset(1);
            client.ping();
            client.flush();
            Frame pong = client.readUntil(RawHttp2.PING);
            assertThat(pong.flags()).isEqualTo(RawHttp2.ACK);
            Eventually.holds("the member hears of it", () -> context().isEnded());
            assertThat(context().tryPropose()).isFalse();
        }
    }

    private RequestContext context() {
        RequestContext context = proxy.member.kv.context;
        if (context == null) {
            throw new AssertionError("no request has come");
        }
        return context;
    }

    private static Http2Headers put(RawHttp2 client, String timeout) throws Exception {
        client.call(1, PUT, "grpc-timeout", timeout);
        client.message(1, REQUEST, true);
        client.flush();
        return client.decode(client.readUntil(RawHttp2.HEADERS));
    }
}

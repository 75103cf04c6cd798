package io.garboard.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http2.Http2Error;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whoever reaches the metrics port may ask as often as it likes: what is asked at the same time is found out once. */
final class ProbeFloodTest {

    private static final int MANY = 5_000;

    private final RunningProxy proxy = new RunningProxy();

    @AfterEach
    void stop() {
        proxy.close();
    }

    private RawHttp2 metricsClient() throws Exception {
        return new RawHttp2(proxy.server.metricsUrls().get(0).port());
    }

    /** Frames are taken in order: when the ping comes back, all before it has been seen. */
    private static void awaitAllSeen(RawHttp2 client) throws Exception {
        client.ping();
        client.flush();
        assertThat(client.readUntil(RawHttp2.PING)).isNotNull();
    }

    @Test
    void scrapesThatAreCancelledAreNotMade() throws Exception {
        AtomicInteger scrapes = new AtomicInteger();
        CountDownLatch slow = new CountDownLatch(1);
        proxy.metrics.beforeScrape(() -> {
            scrapes.incrementAndGet();
            try {
                slow.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
        try (RawHttp2 client = metricsClient()) {
            int stream = 1;
            for (int i = 0; i < MANY; i++, stream += 2) {
                client.get(stream, "/metrics");
                client.reset(stream);
            }
            awaitAllSeen(client);
            client.get(stream, "/metrics");
            client.flush();
            slow.countDown();
            RawHttp2.Frame answer = client.readUntil(RawHttp2.HEADERS);
            while (answer.stream() != stream) {
                answer = client.readUntil(RawHttp2.HEADERS);
            }
        }
        assertThat(scrapes).hasValue(2);
    }

    /** Whoever asks while a read is made may not get its answer, which can be older than the question. */
    @ParameterizedTest
    @CsvSource({"/health, false", "/readyz/linearizable_read, false", "/livez, true"})
    void waitingProbesShareTheNextRead(String path, boolean serializable) throws Exception {
        BlockingQueue<Runnable> answers = new LinkedBlockingQueue<>();
        proxy.member.kv.executor = answers::add;
        try (RawHttp2 client = new RawHttp2(proxy.url().port())) {
            client.get(1, path);
            awaitAllSeen(client);
            for (int i = 1; i < 500; i++) {
                client.get(1 + 2 * i, path);
            }
            awaitAllSeen(client);
            answers.take().run();
            assertThat(client.readUntil(RawHttp2.HEADERS).stream()).isEqualTo(1);
            answers.take().run();
            for (int i = 1; i < 500; i++) {
                client.readUntil(RawHttp2.HEADERS);
            }
        }
        assertThat(proxy.member.kv.ranges).hasSize(2).allMatch(range -> range.getSerializable() == serializable);
    }

    /** On the metrics port, where no certificate need be shown. This client never says that it has heard of the limit. */
    @Test
    void pendingProbesPerConnectionAreBounded() throws Exception {
        BlockingQueue<Runnable> answers = new LinkedBlockingQueue<>();
        proxy.member.kv.executor = answers::add;
        try (RawHttp2 client = metricsClient()) {
            for (int i = 0; i < 17; i++) {
                client.get(1 + 2 * i, i % 2 == 0 ? "/health" : "/readyz");
            }
            client.flush();
            RawHttp2.Frame refusal = client.readUntil(RawHttp2.RST_STREAM);
            assertThat(refusal.stream()).isEqualTo(33);
            assertThat(refusal.payload().getInt()).isEqualTo((int) Http2Error.REFUSED_STREAM.code());
        }
    }
}

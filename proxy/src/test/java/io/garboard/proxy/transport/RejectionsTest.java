package io.garboard.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.ssl.NotSslRecordException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

final class RejectionsTest {

    private long seconds;
    private final Rejections rejections = new Rejections(() -> TimeUnit.SECONDS.toNanos(seconds));

    private void fail(int times, int apartSeconds, Throwable failure) {
        for (int i = 0; i < times; i++) {
            seconds += apartSeconds;
            rejections.handshakeFailed(new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), failure);
        }
    }

    @Test
    void probesAndBriefScansAreNotReported() {
        fail(100, 1, new ClosedChannelException());
        fail(100, 1, new NotSslRecordException());
        fail(100, 0, new SSLHandshakeException("no cipher suites in common"));

        assertThat(rejections.lasting()).isEmpty();
    }

    @Test
    void aClientThatKeepsFailingIsNamedUntilItStops() {
        fail(3, 5, new SSLHandshakeException("outer").initCause(new CertificateException("unknown authority")));
        assertThat(rejections.lasting()).isEqualTo(Map.of(Rejections.Kind.HANDSHAKE, "localhost: unknown authority"));

        seconds += 46;
        assertThat(rejections.lasting()).isEmpty();
    }
}

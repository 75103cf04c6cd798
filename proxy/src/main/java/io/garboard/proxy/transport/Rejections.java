package io.garboard.proxy.transport;

import io.garboard.proxy.tls.ExpiredClientException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Remembers why connections keep being turned away. A few in a row say nothing. Thread-safe. */
public final class Rejections {

    public enum Kind {
        /** The client's certificate is from a trusted CA, but it or the CA has expired. */
        EXPIRED,
        /** Any other failed TLS handshake, which a port scanner causes too. */
        HANDSHAKE,
        /** The limit on connections. */
        LIMIT
    }

    private static final int COUNT_MIN = 3;
    private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A gRPC client waits ever longer between its attempts. */
    private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(45);

    private record Series(long firstNanos, long lastNanos, long count, String lastError) {}

    private final Map<Kind, Series> series = new EnumMap<>(Kind.class);
    private final LongSupplier nanoClock;

    Rejections(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** What is no TLS at all, or is broken off as by a TCP probe, does not count. */
    void handshakeFailed(@Nullable SocketAddress client, Throwable failure) {
        if (!(failure instanceof SSLException)
                || failure instanceof NotSslRecordException
                || failure instanceof SslHandshakeTimeoutException) {
            return;
        }
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        String host = client instanceof InetSocketAddress address ? address.getHostString() : "a local client";
        add(cause instanceof ExpiredClientException ? Kind.EXPIRED : Kind.HANDSHAKE, host + ": " + cause.getMessage());
    }

    synchronized void add(Kind kind, String error) {
        long nowNanos = nanoClock.getAsLong();
        Series before = series.get(kind);
        series.put(
                kind,
                before == null || nowNanos - before.lastNanos > GAP_NANOS
                        ? new Series(nowNanos, nowNanos, 1, error)
                        : new Series(before.firstNanos, nowNanos, before.count + 1, error));
    }

    /** The last error of each kind that goes on. */
    public synchronized Map<Kind, String> lasting() {
        Map<Kind, String> errors = new EnumMap<>(Kind.class);
        series.forEach((kind, seen) -> {
            if (seen.count >= COUNT_MIN
                    && seen.lastNanos - seen.firstNanos >= LASTING_NANOS
                    && nanoClock.getAsLong() - seen.lastNanos <= GAP_NANOS) {
                errors.put(kind, seen.lastError);
            }
        });
        return errors;
    }
}

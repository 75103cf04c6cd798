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

/** Tracks why client connections are persistently rejected. Short bursts are not reported. Thread-safe. */
public final class Rejections {

    public enum Kind {
        /** The client's certificate is from a trusted CA, but its chain has expired or is not valid yet. */
        EXPIRED,
        /** A TLS handshake failed for a reason other than expiry. Port scanners cause this too. */
        HANDSHAKE,
        /** The connection limit was reached. */
        LIMIT
    }

    private static final int COUNT_MIN = 3;
    private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A series of rejections ends after this long without one. The value allows for gRPC's reconnect backoff. */
    private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(45);

    private record Series(long firstNanos, long lastNanos, long count, String lastError) {}

    private final Map<Kind, Series> series = new EnumMap<>(Kind.class);
    private final LongSupplier nanoClock;

    Rejections(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /** Records a failed TLS handshake. Ignores non-TLS traffic, timeouts and disconnects, such as by TCP probes. */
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

    /** Returns the latest error for each kind of rejection that is persistent and still occurring. */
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

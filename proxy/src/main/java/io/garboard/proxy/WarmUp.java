package io.garboard.proxy;

import com.linecorp.armeria.common.Flags;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.util.TransportType;
import com.linecorp.armeria.server.Server;
import io.garboard.proxy.tls.TlsEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads what opening the listeners needs, ahead of time. Most of a start is spent on the network library's classes, and
 * none of them depends on the configuration: loaded by a thread of its own, they are there once flags, logging and plug-ins
 * have been dealt with.
 *
 * <p>Whoever uses the network library has to {@link #await} first. The static initializers of its classes need each other,
 * so two threads that enter from different ends may wait for each other for ever.
 */
public final class WarmUp {

    private static final Logger log = LoggerFactory.getLogger(WarmUp.class);

    private final Thread thread;

    private WarmUp(boolean tls) {
        thread = new Thread(() -> load(tls), "warm-up");
        thread.setDaemon(true);
    }

    /** Begins, on a thread of its own that leaves nothing behind but loaded classes. */
    public static WarmUp start(boolean tls) {
        TlsEngine.initialize();
        WarmUp warmUp = new WarmUp(tls);
        warmUp.thread.start();
        return warmUp;
    }

    /** Waits until all is loaded. Warns if the native transport could not be: what serves instead is Java's. */
    public void await() throws InterruptedException {
        thread.join();
        if (Flags.transportType() == TransportType.NIO) {
            log.warn("failed to load Netty's native transport: connections have more overhead, and unix"
                    + " sockets are unavailable; if java.io.tmpdir is mounted noexec, set"
                    + " -Dio.netty.native.workdir to a directory that is not");
        }
    }

    private static void load(boolean tls) {
        if (tls) {
            TlsEngine.preload();
        }
        Server.builder()
                .http(0)
                .service("/", (context, request) -> HttpResponse.of(200))
                .build();
    }
}

package io.garboard.proxy.tls;

import com.linecorp.armeria.server.ServerBuilder;
import io.micrometer.core.instrument.MeterRegistry;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.time.InstantSource;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import org.jspecify.annotations.Nullable;

/** Both sides of TLS between members, with files that are read again while running. Thread-safe. */
public final class PeerTls {

    private final PeerTlsConfig config;
    private final ReloadingTls server;
    private final ReloadingTls client;

    /**
     * Reads the files.
     *
     * @throws IOException if a file cannot be read or used; the message names it
     */
    public PeerTls(PeerTlsConfig config) throws IOException {
        this.config = config;
        // Etcd judges both ways by the same rule.
        AllowedNames allowed = new AllowedNames(config.allowedCommonNames(), config.allowedHostnames());
        this.server = new ReloadingTls(config.server(), allowed, true, InstantSource.system());
        this.client = new ReloadingTls(config.client(), allowed, false, InstantSource.system());
    }

    public void register(MeterRegistry registry) {
        server.register(registry, "peer");
        if (config.clientCertFile() != null) {
            client.register(registry, "peer-client");
        }
    }

    /** Applies this to all TLS ports of a server. */
    public void configure(ServerBuilder builder) {
        server.configure(builder);
    }

    /**
     * For one outgoing connection.
     *
     * @param tls null for the system's CAs and no certificate
     * @param host what the server's certificate must name; null for a unix socket
     */
    public static SslContext clientContext(@Nullable PeerTls tls, @Nullable String host) throws IOException {
        if (tls != null) {
            return tls.client.clientContext(host, tls.config.verifyServers());
        }
        TlsConfig none = TlsConfig.of(TlsConfig.NO_FILE, TlsConfig.NO_FILE);
        return new ReloadingTls(none, AllowedNames.ANY, false, InstantSource.system()).clientContext(host, true);
    }

    /** Looks at the files every few seconds until the result is cancelled. */
    public ScheduledFuture<?> checkPeriodically(ScheduledExecutorService executor) {
        return executor.scheduleWithFixedDelay(
                this::reloadIfChanged,
                ReloadingTls.CHECK_INTERVAL_MILLIS,
                ReloadingTls.CHECK_INTERVAL_MILLIS,
                java.util.concurrent.TimeUnit.MILLISECONDS);
    }

    /** Looks at the files now. */
    public void reloadIfChanged() {
        server.reloadIfChanged();
        client.reloadIfChanged();
    }
}

package io.garboard.proxy.tls;

import io.garboard.client.ClientTls;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A client's TLS from files, which are first read when an endpoint needs them. Thread-safe. */
public final class ClientTlsFiles implements ClientTls {
    private final TlsConfig config;
    private @Nullable ReloadingTls loaded;

    public ClientTlsFiles(TlsConfig config) {
        this.config = config;
    }

    @Override
    public synchronized SslContext newContext(String host) throws IOException {
        if (loaded == null) {
            loaded = new ReloadingTls(config);
        } else {
            loaded.reloadIfChanged();
        }
        return loaded.clientContext();
    }
}

package io.garboard.client;

import io.netty.handler.ssl.SslContext;
import java.io.IOException;

/** TLS for connections to a cluster. Thread-safe. */
@FunctionalInterface
public interface ClientTls {
    /**
     * Called for each connection, so that renewed certificates are used. The context must offer HTTP/2 by ALPN.
     *
     * @param host what the server's certificate must be valid for
     * @throws IOException naming the file that cannot be used
     */
    SslContext newContext(String host) throws IOException;

    /** The common name of the certificate in the last {@link #newContext}; empty if there is none. */
    default String commonName() {
        return "";
    }
}

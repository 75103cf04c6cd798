package io.garboard.proxy.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import java.math.BigInteger;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes the open connections that a new CRL revokes. Expiry and a change of CA close none, or a rotation would become an
 * outage. Thread-safe.
 */
final class RevocableConnections {

    private static final Logger LOG = LoggerFactory.getLogger(RevocableConnections.class);

    private final Set<Channel> open = ConcurrentHashMap.newKeySet();

    /** Call before the connection's handshake begins. */
    void add(Channel connection) {
        open.add(connection);
        var unused = connection.closeFuture().addListener(closed -> open.remove(connection));
    }

    /** Call once new handshakes are checked against {@code serials}. */
    void close(Set<BigInteger> serials) {
        for (Channel connection : open) {
            try {
                connection.eventLoop().execute(() -> closeAfterHandshake(connection, serials));
            } catch (RejectedExecutionException e) {
                // The event loop has ended, and closed its connections.
            }
        }
    }

    private static void closeAfterHandshake(Channel connection, Set<BigInteger> serials) {
        // Without the handler, the connection is plain, or its handshake is yet to begin.
        SslHandler tls = connection.pipeline().get(SslHandler.class);
        if (tls != null) {
            // A handshake that is under way may have passed the old CRL.
            var unused = tls.handshakeFuture().addListener(done -> closeIfRevoked(connection, tls, serials));
        }
    }

    private static void closeIfRevoked(Channel connection, SslHandler tls, Set<BigInteger> serials) {
        try {
            for (Certificate certificate : tls.engine().getSession().getPeerCertificates()) {
                BigInteger serial = ((X509Certificate) certificate).getSerialNumber();
                ChannelHandlerContext first = connection.pipeline().firstContext();
                if (serials.contains(serial) && first != null) {
                    LOG.info(
                            "closing the connection with {}: certificate serial {} is revoked",
                            connection.remoteAddress(),
                            serial.toString(16));
                    // Bypass the HTTP/2 handler, which would wait for the open streams.
                    var unused = first.close();
                    return;
                }
            }
        } catch (SSLPeerUnverifiedException e) {
            // No certificate, so none to revoke.
        }
    }
}

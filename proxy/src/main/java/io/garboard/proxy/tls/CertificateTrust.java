package io.garboard.proxy.tls;

import io.garboard.proxy.tls.CertificateChains.Usage;
import io.netty.handler.ssl.ResumableX509ExtendedTrustManager;
import java.math.BigInteger;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Judges the other side's certificates at every handshake, resumed ones included, by the CAs and CRLs of that moment. Without
 * a CA file, servers are verified by the system's CAs and no client is trusted. Thread-safe.
 */
final class CertificateTrust extends X509ExtendedTrustManager implements ResumableX509ExtendedTrustManager {
    /** A longer list would overflow the handshake message. */
    private static final int MAX_ANNOUNCED_CAS = 64;

    private final Supplier<List<X509Certificate>> trusted;
    private final Supplier<Set<BigInteger>> revoked;
    private final AllowedNames allowed;
    private final InstantSource clock;
    private final @Nullable String serverName;

    /** @param serverName null for the host that each connection was made to */
    CertificateTrust(
            Supplier<List<X509Certificate>> trusted,
            Supplier<Set<BigInteger>> revoked,
            AllowedNames allowed,
            InstantSource clock,
            @Nullable String serverName) {
        this.trusted = trusted;
        this.revoked = revoked;
        this.allowed = allowed;
        this.clock = clock;
        this.serverName = serverName;
    }

    private static List<X509Certificate> systemAuthorities() throws CertificateException {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init((KeyStore) null);
            return List.of(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers());
        } catch (GeneralSecurityException e) {
            throw new CertificateException("the system's CAs cannot be read: name a CA file", e);
        }
    }

    private void check(X509Certificate[] chain, Usage usage) throws CertificateException {
        List<X509Certificate> authorities = trusted.get();
        if (authorities.isEmpty() && usage == Usage.CLIENT) {
            throw new CertificateException("no trusted CA is configured for client certificates");
        }
        try {
            CertificateChains.verify(
                    List.of(chain), authorities.isEmpty() ? systemAuthorities() : authorities, usage, clock.instant());
        } catch (CertificateException e) {
            throw usage == Usage.CLIENT && wasOrWillBeValid(chain, authorities)
                    ? new ExpiredClientException(String.valueOf(e.getMessage()))
                    : e;
        }
        for (X509Certificate certificate : chain) {
            if (revoked.get().contains(certificate.getSerialNumber())) {
                throw new CertificateException(
                        "certificate serial " + certificate.getSerialNumber().toString(16) + " revoked");
            }
        }
        allowed.check(chain[0]);
    }

    private static boolean wasOrWillBeValid(X509Certificate[] chain, List<X509Certificate> authorities) {
        for (Instant then : List.of(
                chain[0].getNotBefore().toInstant(), chain[0].getNotAfter().toInstant())) {
            try {
                CertificateChains.verify(List.of(chain), authorities, Usage.CLIENT, then);
                return true;
            } catch (CertificateException e) {
                // The caller reports the error of now.
            }
        }
        return false;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        check(chain, Usage.CLIENT);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        check(chain, Usage.CLIENT);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        check(chain, Usage.CLIENT);
    }

    @Override
    public void resumeClientTrusted(X509Certificate[] chain, SSLEngine engine) throws CertificateException {
        check(chain, Usage.CLIENT);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType) throws CertificateException {
        throw new CertificateException("the server's host name is unknown");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkServerTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        resumeServerTrusted(chain, engine);
        // A TLS 1.2 session would be resumed without asking here. For TLS 1.3 see TlsEngine.
        engine.getHandshakeSession().invalidate();
    }

    @Override
    public void resumeServerTrusted(X509Certificate[] chain, SSLEngine engine) throws CertificateException {
        check(chain, Usage.SERVER);
        String host = serverName != null ? serverName : engine.getPeerHost();
        // A peer on a unix socket has no host.
        if (host != null) {
            CertificateHosts.checkServer(chain[0], host);
        }
    }

    /** Sent to clients, which choose their certificate by it. */
    @Override
    public X509Certificate[] getAcceptedIssuers() {
        List<X509Certificate> authorities = trusted.get();
        return authorities.size() > MAX_ANNOUNCED_CAS
                ? new X509Certificate[0]
                : authorities.toArray(X509Certificate[]::new);
    }
}

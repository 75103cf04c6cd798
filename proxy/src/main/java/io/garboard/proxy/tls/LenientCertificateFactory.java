package io.garboard.proxy.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.NoSuchProviderException;
import java.security.Provider;
import java.security.Security;
import java.security.cert.CRL;
import java.security.cert.CRLException;
import java.security.cert.CertPath;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateFactorySpi;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;

/** Wraps the JDK's X.509 factory, and also parses certificates with an empty subject or issuer. */
public final class LenientCertificateFactory extends CertificateFactorySpi {

    private static final String PROVIDER = "GarboardX509";

    private final CertificateFactory jdk;

    /** Public for the JDK's provider framework. */
    public LenientCertificateFactory() throws CertificateException {
        try {
            jdk = CertificateFactory.getInstance("X.509", "SUN");
        } catch (NoSuchProviderException e) {
            throw new CertificateException("this Java has no SUN provider", e);
        }
    }

    /** Registers this factory as the first provider, which TLS handshakes use to parse certificates. Idempotent. */
    static synchronized void install() {
        if (Security.getProvider(PROVIDER) == null) {
            Provider provider = new Provider(PROVIDER, "1", "X.509 certificates without a subject or an issuer") {
                private static final long serialVersionUID = 1;
            };
            provider.put("CertificateFactory.X.509", LenientCertificateFactory.class.getName());
            Security.insertProviderAt(provider, 1);
        }
    }

    @Override
    public Certificate engineGenerateCertificate(InputStream in) throws CertificateException {
        if (!(in instanceof ByteArrayInputStream bytes)) {
            return jdk.generateCertificate(in);
        }
        bytes.mark(0);
        try {
            return jdk.generateCertificate(bytes);
        } catch (CertificateException refused) {
            bytes.reset();
            try {
                return new UnnamedCertificate(bytes.readAllBytes(), jdk);
            } catch (CertificateException | IOException | IllegalArgumentException | IllegalStateException e) {
                refused.addSuppressed(e);
                throw refused;
            }
        }
    }

    @Override
    public Collection<? extends Certificate> engineGenerateCertificates(InputStream in) throws CertificateException {
        return jdk.generateCertificates(in);
    }

    @Override
    public CRL engineGenerateCRL(InputStream in) throws CRLException {
        return jdk.generateCRL(in);
    }

    @Override
    public Collection<? extends CRL> engineGenerateCRLs(InputStream in) throws CRLException {
        return jdk.generateCRLs(in);
    }

    @Override
    public CertPath engineGenerateCertPath(InputStream in) throws CertificateException {
        return jdk.generateCertPath(in);
    }

    @Override
    public CertPath engineGenerateCertPath(InputStream in, String encoding) throws CertificateException {
        return jdk.generateCertPath(in, encoding);
    }

    @Override
    public CertPath engineGenerateCertPath(List<? extends Certificate> certificates) throws CertificateException {
        return jdk.generateCertPath(certificates);
    }

    @Override
    public Iterator<String> engineGetCertPathEncodings() {
        return jdk.getCertPathEncodings();
    }
}

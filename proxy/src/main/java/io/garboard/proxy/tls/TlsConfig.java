package io.garboard.proxy.tls;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * TLS settings that mirror etcd's flags and validation errors. The files are reloaded at runtime.
 *
 * @param certFile the PEM certificate chain, leaf first; {@link #NO_FILE} for a client that presents none
 * @param keyFile the PEM private key in PKCS #8, PKCS #1 or SEC 1; {@link #NO_FILE} if there is no certificate
 * @param trustedCaFile the CAs that verify the other side; makes a listener require client certificates, as in etcd
 * @param clientCertAuth whether clients must present a certificate
 * @param clientCrlFile the CRL that the other side's certificates are checked against, in PEM or DER
 * @param allowed the names that a client certificate must have
 * @param cipherSuites Go's names, as in etcd; empty for the defaults. TLS 1.3 suites are not configurable
 * @param minVersion the lowest protocol version
 * @param maxVersion the highest protocol version; null for the highest supported
 */
public record TlsConfig(
        Path certFile,
        Path keyFile,
        @Nullable Path trustedCaFile,
        boolean clientCertAuth,
        @Nullable Path clientCrlFile,
        AllowedNames allowed,
        List<String> cipherSuites,
        TlsVersion minVersion,
        @Nullable TlsVersion maxVersion) {

    /** The placeholder for a file that is not configured. */
    public static final Path NO_FILE = Path.of("");

    public TlsConfig {
        if (certFile.equals(NO_FILE) != keyFile.equals(NO_FILE)) {
            throw new IllegalArgumentException(
                    "KeyFile and CertFile must both be present[key: " + keyFile + ", cert: " + certFile + "]");
        }
        if (maxVersion != null && maxVersion.compareTo(minVersion) < 0) {
            throw new IllegalArgumentException("min version (" + minVersion.flagValue()
                    + ") is greater than max version (" + maxVersion.flagValue() + ")");
        }
        cipherSuites = List.copyOf(cipherSuites);
        if (minVersion == TlsVersion.TLS_1_3 && !cipherSuites.isEmpty()) {
            throw new IllegalArgumentException("cipher suites cannot be configured when only TLS1.3 is enabled");
        }
        for (String suite : cipherSuites) {
            GoCipherSuites.toJdkName(suite);
        }
    }

    /** Returns settings with a server certificate, no client authentication, and defaults for the rest. */
    public static TlsConfig of(Path certFile, Path keyFile) {
        return ofClient(certFile, keyFile, null);
    }

    /**
     * Returns the settings for a client.
     *
     * @param certFile presented to servers; {@link #NO_FILE} for none
     * @param caFile the CAs that verify servers; null for the JVM's default trust store
     */
    public static TlsConfig ofClient(Path certFile, Path keyFile, @Nullable Path caFile) {
        return new TlsConfig(
                certFile, keyFile, caFile, false, null, AllowedNames.ANY, List.of(), TlsVersion.TLS_1_2, null);
    }

    public boolean hasCertificate() {
        return !certFile.equals(NO_FILE);
    }

    /** Whether a connection without a client certificate is refused. */
    public boolean demandsClientCertificate() {
        return clientCertAuth || trustedCaFile != null;
    }
}

package io.garboard.proxy.tls;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * TLS of listeners, in the terms of etcd's flags and with its error texts. All files are PEM and are read again while
 * running.
 *
 * @param certFile certificate chain, leaf first; {@link #NO_FILE} to show none, which only callers can
 * @param keyFile its private key: PKCS#8, PKCS#1 or SEC1; {@link #NO_FILE} together with the certificate
 * @param trustedCaFile who may sign client certificates; giving it demands client certificates, as in etcd
 * @param clientCertAuth whether clients must present a certificate
 * @param clientCrlFile revoked client certificates
 * @param allowed the names that a client certificate must have
 * @param cipherSuites Go's names, as in etcd; empty for the library's choice. TLS 1.3 suites cannot be chosen
 * @param minVersion the oldest protocol spoken
 * @param maxVersion the newest protocol spoken; null for the newest there is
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

    /** Stands for a file that is not there. */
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

    /** A server certificate and nothing else. */
    public static TlsConfig of(Path certFile, Path keyFile) {
        return ofClient(certFile, keyFile, null);
    }

    /**
     * What a client needs.
     *
     * @param certFile shown to servers; {@link #NO_FILE} for none
     * @param caFile who may sign theirs; null for those whom Java trusts
     */
    public static TlsConfig ofClient(Path certFile, Path keyFile, @Nullable Path caFile) {
        return new TlsConfig(
                certFile, keyFile, caFile, false, null, AllowedNames.ANY, List.of(), TlsVersion.TLS_1_2, null);
    }

    /** Whether there is a certificate to show. */
    public boolean hasCertificate() {
        return !certFile.equals(NO_FILE);
    }

    /** Whether a connection without a client certificate is refused. */
    public boolean demandsClientCertificate() {
        return clientCertAuth || trustedCaFile != null;
    }
}

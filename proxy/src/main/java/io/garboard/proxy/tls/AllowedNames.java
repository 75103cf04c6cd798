package io.garboard.proxy.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;

/**
 * Restricts which trusted certificates are accepted, by the names in them. An empty list allows any name.
 *
 * @param commonNames the subject's common name must be one of these
 * @param hostnames the certificate must be valid for one of these
 */
public record AllowedNames(List<String> commonNames, List<String> hostnames) {
    public static final AllowedNames ANY = new AllowedNames(List.of(), List.of());

    public AllowedNames {
        commonNames = List.copyOf(commonNames);
        hostnames = List.copyOf(hostnames);
    }

    void check(X509Certificate leaf) throws CertificateException {
        if (!commonNames.isEmpty()) {
            String name = CommonName.of(leaf);
            if (name == null || !commonNames.contains(name)) {
                throw new CertificateException("the certificate's common name is not any of " + commonNames);
            }
        }
        boolean covered = hostnames.isEmpty();
        for (String host : hostnames) {
            covered |= CertificateHosts.covers(leaf, host);
        }
        if (!covered) {
            throw new CertificateException("the certificate is not issued to any of " + hostnames);
        }
    }
}

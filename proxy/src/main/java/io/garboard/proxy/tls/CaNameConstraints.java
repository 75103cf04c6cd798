package io.garboard.proxy.tls;

import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.NameConstraintValidatorException;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.asn1.x509.PKIXNameConstraintValidator;
import org.bouncycastle.cert.jcajce.JcaX509CertificateHolder;

/** Applies a trusted CA's name constraints to a leaf's SANs. The JDK applies only those of intermediates. */
final class CaNameConstraints {
    private CaNameConstraints() {}

    static void check(X509Certificate ca, X509Certificate leaf) throws CertificateException {
        try {
            NameConstraints constraints = NameConstraints.getInstance(new JcaX509CertificateHolder(ca)
                    .getExtension(Extension.nameConstraints)
                    .getParsedValue());
            PKIXNameConstraintValidator validator = new PKIXNameConstraintValidator();
            if (constraints.getPermittedSubtrees() != null) {
                validator.intersectPermittedSubtree(constraints.getPermittedSubtrees());
            }
            if (constraints.getExcludedSubtrees() != null) {
                Stream.of(constraints.getExcludedSubtrees()).forEach(validator::addExcludedSubtree);
            }
            GeneralNames names = GeneralNames.fromExtensions(
                    new JcaX509CertificateHolder(leaf).getExtensions(), Extension.subjectAlternativeName);
            for (GeneralName name : names == null ? new GeneralName[0] : names.getNames()) {
                validator.checkPermitted(name);
                validator.checkExcluded(name);
            }
        } catch (NameConstraintValidatorException | IllegalArgumentException e) {
            throw new CertificateException(
                    ca.getSubjectX500Principal() + " may not sign for this name: " + e.getMessage(), e);
        }
    }
}

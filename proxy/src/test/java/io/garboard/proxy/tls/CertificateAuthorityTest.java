package io.garboard.proxy.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.StringReader;
import java.time.Instant;
import java.util.List;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.operator.jcajce.JcaContentVerifierProviderBuilder;
import org.junit.jupiter.api.Test;

class CertificateAuthorityTest {

    /** Released CAs have bcpkix's identifiers, and what they issue from now on must still name them. */
    @Test
    void keyIdentifiersAreThoseOfEarlierReleases() throws Exception {
        CertificateAuthority authority = new CertificateAuthority(CertificateAuthority.create("ca", Instant.EPOCH));
        X509CertificateHolder ca = parse(authority.certificate());
        X509CertificateHolder leaf =
                parse(authority.issue("CN=leaf", List.of(), Instant.EPOCH).certificate());
        JcaX509ExtensionUtils released = new JcaX509ExtensionUtils();

        assertThat(SubjectKeyIdentifier.fromExtensions(ca.getExtensions()))
                .isEqualTo(released.createSubjectKeyIdentifier(ca.getSubjectPublicKeyInfo()));
        assertThat(AuthorityKeyIdentifier.fromExtensions(leaf.getExtensions()))
                .isEqualTo(released.createAuthorityKeyIdentifier(ca.getSubjectPublicKeyInfo()));
        assertThat(leaf.isSignatureValid(new JcaContentVerifierProviderBuilder().build(ca)))
                .isTrue();
    }

    private static X509CertificateHolder parse(String pem) throws Exception {
        return (X509CertificateHolder) new PEMParser(new StringReader(pem)).readObject();
    }
}

package io.garboard.proxy.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.time.Instant;
import java.util.Date;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.Certificate;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/**
 * An unsigned X.509 certificate with a random serial number. Bouncy Castle's own builder is in bcpkix, and with that jar on
 * the class path Netty tests the primes of a built-in key at every start.
 */
final class CertificateDraft {
    private static final AlgorithmIdentifier ALGORITHM = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);

    private final V3TBSCertificateGenerator fields = new V3TBSCertificateGenerator();
    private final ExtensionsGenerator extensions = new ExtensionsGenerator();

    CertificateDraft(X500Name issuer, X500Name subject, PublicKey key, Instant notBefore, Instant notAfter) {
        fields.setSerialNumber(new ASN1Integer(new BigInteger(127, new SecureRandom()).setBit(0)));
        fields.setSignature(ALGORITHM);
        fields.setIssuer(issuer);
        fields.setSubject(subject);
        fields.setSubjectPublicKeyInfo(SubjectPublicKeyInfo.getInstance(key.getEncoded()));
        fields.setStartDate(new Time(Date.from(notBefore)));
        fields.setEndDate(new Time(Date.from(notAfter)));
    }

    CertificateDraft addExtension(ASN1ObjectIdentifier id, boolean isCritical, ASN1Encodable value) throws IOException {
        extensions.addExtension(id, isCritical, value);
        return this;
    }

    /** Returns the certificate in DER. {@code signer} is a P-256 key. */
    byte[] sign(PrivateKey signer) throws IOException, GeneralSecurityException {
        fields.setExtensions(extensions.generate());
        TBSCertificate signed = fields.generateTBSCertificate();
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(signer);
        signature.update(signed.getEncoded(ASN1Encoding.DER));
        return new Certificate(signed, ALGORITHM, new DERBitString(signature.sign())).getEncoded(ASN1Encoding.DER);
    }
}

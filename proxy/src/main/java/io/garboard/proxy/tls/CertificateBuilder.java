package io.garboard.proxy.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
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
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.ExtensionsGenerator;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.TBSCertificate;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V3TBSCertificateGenerator;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/** Builds an X.509 certificate that a P-256 key signs. */
final class CertificateBuilder {
    private static final AlgorithmIdentifier ALGORITHM = new AlgorithmIdentifier(X9ObjectIdentifiers.ecdsa_with_SHA256);

    private final V3TBSCertificateGenerator fields = new V3TBSCertificateGenerator();
    private final ExtensionsGenerator extensions = new ExtensionsGenerator();

    CertificateBuilder(X500Name issuer, X500Name subject, PublicKey key, Instant notBefore, Instant notAfter) {
        fields.setSerialNumber(new ASN1Integer(new BigInteger(127, new SecureRandom()).setBit(0)));
        fields.setSignature(ALGORITHM);
        fields.setIssuer(issuer);
        fields.setSubject(subject);
        fields.setSubjectPublicKeyInfo(SubjectPublicKeyInfo.getInstance(key.getEncoded()));
        fields.setStartDate(new Time(Date.from(notBefore)));
        fields.setEndDate(new Time(Date.from(notAfter)));
    }

    /** Derives the key identifier as in RFC 5280, section 4.2.1.2. */
    static byte[] keyIdentifier(SubjectPublicKeyInfo key) throws GeneralSecurityException {
        return MessageDigest.getInstance("SHA-1").digest(key.getPublicKeyData().getBytes());
    }

    CertificateBuilder addExtension(ASN1ObjectIdentifier type, boolean critical, ASN1Encodable value)
            throws IOException {
        extensions.addExtension(type, critical, value);
        return this;
    }

    /** Returns the certificate in DER. */
    byte[] sign(PrivateKey signer) throws IOException, GeneralSecurityException {
        fields.setExtensions(extensions.generate());
        TBSCertificate content = fields.generateTBSCertificate();
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(signer);
        signature.update(content.getEncoded(ASN1Encoding.DER));
        return new DERSequence(new ASN1Encodable[] {content, ALGORITHM, new DERBitString(signature.sign())})
                .getEncoded(ASN1Encoding.DER);
    }
}

package io.garboard.proxy.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateFactory;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.security.spec.PSSParameterSpec;
import java.util.Arrays;
import java.util.Date;
import java.util.Set;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Encoding;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.ASN1TaggedObject;
import org.bouncycastle.asn1.DLSequence;
import org.jspecify.annotations.Nullable;

/**
 * A certificate with an empty issuer or subject, such as cert-manager's SelfSigned issuer creates. Go accepts these,
 * but the JDK and Bouncy Castle cannot parse them. So this class has the JDK parse a copy with a placeholder name, and
 * verifies the signature against the original bytes. Immutable.
 */
@SuppressWarnings("serial") // a Certificate is serialized as its encoding
final class UnnamedCertificate extends X509Certificate {

    private static final X500Principal EMPTY = new X500Principal("");
    private static final X500Principal PLACEHOLDER = new X500Principal("CN=unnamed");

    private final byte[] encoded;
    private final byte[] signed;
    private final X509Certificate named;
    private final X500Principal issuer;
    private final X500Principal subject;

    /** Parses a DER certificate. Throws if it is malformed, or has both a subject and an issuer. */
    UnnamedCertificate(byte[] encoded, CertificateFactory jdk) throws CertificateException, IOException {
        ASN1Primitive whole = ASN1Primitive.fromByteArray(encoded);
        ASN1Encodable[] parts = elements(whole);
        ASN1Encodable[] fields = elements(parts.length == 0 ? null : parts[0]);
        // The signature covers the original bytes, so encoding must reproduce them.
        if (!Arrays.equals(whole.getEncoded(ASN1Encoding.DL), encoded)) {
            throw new CertificateParsingException("the certificate is not in DER");
        }
        // RFC 5280, 4.1: [version,] serial number, algorithm, issuer, validity, subject.
        if (fields.length < 6) {
            throw new CertificateParsingException("not a certificate");
        }
        int issuerAt = fields[0] instanceof ASN1TaggedObject ? 3 : 2;
        boolean noIssuer = fillIn(fields, issuerAt);
        boolean noSubject = fillIn(fields, issuerAt + 2);
        if (!noIssuer && !noSubject) {
            throw new CertificateParsingException("the certificate has both names");
        }
        this.encoded = encoded.clone();
        this.signed = parts[0].toASN1Primitive().getEncoded(ASN1Encoding.DL);
        parts[0] = new DLSequence(fields);
        this.named =
                (X509Certificate) jdk.generateCertificate(new ByteArrayInputStream(new DLSequence(parts).getEncoded()));
        this.issuer = noIssuer ? EMPTY : named.getIssuerX500Principal();
        this.subject = noSubject ? EMPTY : named.getSubjectX500Principal();
    }

    private static ASN1Encodable[] elements(@Nullable ASN1Encodable value) throws CertificateParsingException {
        if (value instanceof ASN1Sequence sequence) {
            return sequence.toArray();
        }
        throw new CertificateParsingException("not a DER sequence");
    }

    private static boolean fillIn(ASN1Encodable[] fields, int name) throws CertificateParsingException {
        boolean isEmpty = elements(fields[name]).length == 0;
        if (isEmpty) {
            fields[name] = ASN1Sequence.getInstance(PLACEHOLDER.getEncoded());
        }
        return isEmpty;
    }

    @Override
    public void verify(PublicKey key) throws SignatureException {
        try {
            Signature signature = Signature.getInstance(getSigAlgName());
            if (getSigAlgName().equals("RSASSA-PSS")) {
                signature = Signature.getInstance(getSigAlgName(), NativeCrypto.jdkPss());
                AlgorithmParameters parameters = AlgorithmParameters.getInstance(getSigAlgName());
                parameters.init(getSigAlgParams());
                signature.setParameter(parameters.getParameterSpec(PSSParameterSpec.class));
            }
            signature.initVerify(key);
            signature.update(signed);
            if (signature.verify(getSignature())) {
                return;
            }
        } catch (GeneralSecurityException | IOException e) {
            throw new SignatureException("the signature cannot be verified", e);
        }
        throw new SignatureException("the signature does not match");
    }

    @Override
    public void verify(PublicKey key, String provider) throws SignatureException {
        verify(key);
    }

    @Override
    public byte[] getEncoded() {
        return encoded.clone();
    }

    @Override
    public byte[] getTBSCertificate() {
        return signed.clone();
    }

    @Override
    public X500Principal getIssuerX500Principal() {
        return issuer;
    }

    @Override
    public X500Principal getSubjectX500Principal() {
        return subject;
    }

    @Override
    @SuppressWarnings("deprecation") // deprecated, but abstract in X509Certificate
    public Principal getIssuerDN() {
        return issuer;
    }

    @Override
    @SuppressWarnings("deprecation") // deprecated, but abstract in X509Certificate
    public Principal getSubjectDN() {
        return subject;
    }

    @Override
    public String toString() {
        return "certificate " + getSerialNumber().toString(16) + " [" + subject + "] of [" + issuer + "]";
    }

    @Override
    public void checkValidity() throws CertificateExpiredException, CertificateNotYetValidException {
        named.checkValidity();
    }

    @Override
    public void checkValidity(Date date) throws CertificateExpiredException, CertificateNotYetValidException {
        named.checkValidity(date);
    }

    @Override
    public int getVersion() {
        return named.getVersion();
    }

    @Override
    public BigInteger getSerialNumber() {
        return named.getSerialNumber();
    }

    @Override
    public Date getNotBefore() {
        return named.getNotBefore();
    }

    @Override
    public Date getNotAfter() {
        return named.getNotAfter();
    }

    @Override
    public byte[] getSignature() {
        return named.getSignature();
    }

    @Override
    public String getSigAlgName() {
        return named.getSigAlgName();
    }

    @Override
    public String getSigAlgOID() {
        return named.getSigAlgOID();
    }

    @Override
    public byte[] getSigAlgParams() {
        return named.getSigAlgParams();
    }

    @Override
    public boolean[] getIssuerUniqueID() {
        return named.getIssuerUniqueID();
    }

    @Override
    public boolean[] getSubjectUniqueID() {
        return named.getSubjectUniqueID();
    }

    @Override
    public boolean[] getKeyUsage() {
        return named.getKeyUsage();
    }

    @Override
    public int getBasicConstraints() {
        return named.getBasicConstraints();
    }

    @Override
    public PublicKey getPublicKey() {
        return named.getPublicKey();
    }

    @Override
    public boolean hasUnsupportedCriticalExtension() {
        return named.hasUnsupportedCriticalExtension();
    }

    @Override
    public Set<String> getCriticalExtensionOIDs() {
        return named.getCriticalExtensionOIDs();
    }

    @Override
    public Set<String> getNonCriticalExtensionOIDs() {
        return named.getNonCriticalExtensionOIDs();
    }

    @Override
    public byte[] getExtensionValue(String oid) {
        return named.getExtensionValue(oid);
    }
}

package io.garboard.proxy.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.MessageDigest;
import java.security.PrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AuthorityKeyIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Certificate;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.SubjectKeyIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;

/** Issues P-256 or RSA certificates that are valid for ten years. The CA's own is valid for thirty. */
public final class CertificateAuthority {

    private static final Duration VALIDITY = Duration.ofDays(3650);
    /** How far {@code notBefore} is set in the past, to tolerate clock skew. */
    private static final Duration BACKDATED = Duration.ofHours(1);

    /** A certificate and its PKCS #8 key, in PEM. */
    public record Issued(String certificate, String key) {
        @Override
        public String toString() {
            return certificate;
        }
    }

    private final Issued own;
    private final boolean isFromEpoch;

    /** @param own the CA's certificate and key, as returned by {@link #create} */
    public CertificateAuthority(Issued own) {
        this(own, false);
    }

    private CertificateAuthority(Issued own, boolean isFromEpoch) {
        this.own = own;
        this.isFromEpoch = isFromEpoch;
    }

    /** Returns a CA whose certificates are valid from 1970, for machines whose clocks may be anywhere in the past. */
    public static CertificateAuthority fromEpoch(Issued own) {
        return new CertificateAuthority(own, true);
    }

    public static Issued create(String commonName, Instant now) throws IOException {
        return create(commonName, now.minus(BACKDATED), now);
    }

    public static Issued create(String commonName, Instant notBefore, Instant now) throws IOException {
        try {
            KeyPair pair = newKeyPair();
            return selfSigned(new X500Name("CN=" + commonName), pair, notBefore, now);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot create a CA: " + e.getMessage(), e);
        }
    }

    private Instant notBefore(Instant now) {
        return isFromEpoch ? Instant.EPOCH : now.minus(BACKDATED);
    }

    private static Issued selfSigned(X500Name name, KeyPair pair, Instant notBefore, Instant now)
            throws IOException, GeneralSecurityException {
        CertificateDraft draft = draft(name, name, pair, notBefore, now.plus(VALIDITY.multipliedBy(3)))
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
        return sign(draft, pair.getPrivate(), pair);
    }

    /**
     * Returns this CA, with a renewed certificate if the current one is not valid yet, or expires within twenty years.
     * The name and the key stay the same, so both the old and the new CA certificate verify everything that the CA has
     * issued.
     */
    public CertificateAuthority extended(Instant now) throws IOException {
        try {
            Certificate present = Certificate.getInstance(der(own.certificate));
            if (!present.getStartDate().getDate().toInstant().isAfter(now)
                    && present.getEndDate().getDate().toInstant().isAfter(now.plus(VALIDITY.multipliedBy(2)))) {
                return this;
            }
            KeyFactory keys = KeyFactory.getInstance("EC");
            KeyPair pair = new KeyPair(
                    keys.generatePublic(new X509EncodedKeySpec(
                            present.getSubjectPublicKeyInfo().getEncoded())),
                    keys.generatePrivate(new PKCS8EncodedKeySpec(der(own.key))));
            return new CertificateAuthority(selfSigned(present.getSubject(), pair, notBefore(now), now), isFromEpoch);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException("cannot extend the CA: " + e.getMessage(), e);
        }
    }

    public String certificate() {
        return own.certificate;
    }

    /**
     * Issues a client certificate with a P-256 key. It is also a server certificate if {@code hosts} is not empty.
     *
     * @param subject a distinguished name, such as {@code O=system:masters,CN=admin}
     */
    public Issued issue(String subject, List<String> hosts, Instant now) throws IOException {
        return issue(subject, hosts, now, false);
    }

    /** Issues a certificate as {@link #issue} does, but with an RSA key, which is kubeadm's default. */
    public Issued issueRsa(String subject, List<String> hosts, Instant now) throws IOException {
        return issue(subject, hosts, now, true);
    }

    private Issued issue(String subject, List<String> hosts, Instant now, boolean rsa) throws IOException {
        try {
            Certificate issuer = Certificate.getInstance(der(own.certificate));
            KeyPair pair = rsa ? newRsaKeyPair() : newKeyPair();
            CertificateDraft draft = draft(
                            issuer.getSubject(), new X500Name(subject), pair, notBefore(now), now.plus(VALIDITY))
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                    .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                    .addExtension(
                            Extension.authorityKeyIdentifier,
                            false,
                            new AuthorityKeyIdentifier(keyId(issuer.getSubjectPublicKeyInfo())));
            KeyPurposeId[] purposes = {KeyPurposeId.id_kp_clientAuth};
            if (!hosts.isEmpty()) {
                purposes = new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
                draft.addExtension(Extension.subjectAlternativeName, false, SelfSigned.names(hosts));
            }
            draft.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
            return sign(
                    draft, KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(der(own.key))), pair);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new IOException("cannot issue a certificate for " + subject + ": " + e.getMessage(), e);
        }
    }

    /** Returns a new RSA private key in PEM. kube-apiserver cannot derive a public key from a PKCS #8 EC key. */
    public static String newSigningKey() throws IOException {
        try {
            return SelfSigned.pem("PRIVATE KEY", newRsaKeyPair().getPrivate().getEncoded());
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot create a key: " + e.getMessage(), e);
        }
    }

    private static KeyPair newRsaKeyPair() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        return generator.generateKeyPair();
    }

    private static KeyPair newKeyPair() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static CertificateDraft draft(
            X500Name issuer, X500Name subject, KeyPair pair, Instant notBefore, Instant notAfter)
            throws IOException, GeneralSecurityException {
        SubjectPublicKeyInfo key =
                SubjectPublicKeyInfo.getInstance(pair.getPublic().getEncoded());
        return new CertificateDraft(issuer, subject, pair.getPublic(), notBefore, notAfter)
                .addExtension(Extension.subjectKeyIdentifier, false, new SubjectKeyIdentifier(keyId(key)));
    }

    /** The first method of RFC 5280, section 4.2.1.2. It must not change: an extended CA keeps its identifier. */
    private static byte[] keyId(SubjectPublicKeyInfo key) throws GeneralSecurityException {
        return MessageDigest.getInstance("SHA-1").digest(key.getPublicKeyData().getBytes());
    }

    private static Issued sign(CertificateDraft draft, PrivateKey signer, KeyPair subject)
            throws IOException, GeneralSecurityException {
        byte[] certificate = draft.sign(signer);
        return new Issued(
                SelfSigned.pem("CERTIFICATE", certificate), SelfSigned.pem("PRIVATE KEY", KeyEncodings.pkcs8(subject)));
    }

    private static byte[] der(String pem) {
        return Base64.getMimeDecoder().decode(pem.replaceAll("-----[A-Z ]+-----", ""));
    }
}

package io.garboard.proxy.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Set;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/** Key conversions that the JDK lacks. As in Go, a key's structure tells its encoding, and its PEM label does not. */
public final class KeyEncodings {
    private static final AlgorithmIdentifier RSA =
            new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE);

    private KeyEncodings() {}

    /** After the version, PKCS #1 has the modulus, SEC 1 the secret, and PKCS #8 the algorithm. */
    static PrivateKey privateKey(byte[] encoded) throws IOException {
        ASN1Sequence key = ASN1Sequence.getInstance(encoded);
        PrivateKeyInfo info;
        if (key.getObjectAt(1) instanceof ASN1Integer) {
            info = new PrivateKeyInfo(RSA, key);
        } else if (key.getObjectAt(1) instanceof ASN1OctetString) {
            var curve = ECPrivateKey.getInstance(key).getParametersObject();
            info = new PrivateKeyInfo(new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, curve), key);
        } else {
            info = PrivateKeyInfo.getInstance(key);
        }
        return supported(converter().getPrivateKey(info));
    }

    /** PKCS #1 begins with the modulus, and X.509 with the algorithm. */
    static PublicKey publicKey(byte[] encoded) throws IOException {
        ASN1Sequence key = ASN1Sequence.getInstance(encoded);
        return supported(converter()
                .getPublicKey(
                        key.getObjectAt(0) instanceof ASN1Integer
                                ? new SubjectPublicKeyInfo(RSA, key)
                                : SubjectPublicKeyInfo.getInstance(key)));
    }

    /** Only Bouncy Castle's provider has the default name, ECDSA, and Armeria registers it while it builds a TLS context. */
    private static JcaPEMKeyConverter converter() {
        return new JcaPEMKeyConverter().setAlgorithmMapping(X9ObjectIdentifiers.id_ecPublicKey, "EC");
    }

    /** The converter also takes kinds that etcd refuses, such as DSA. */
    private static <K extends Key> K supported(K key) throws IOException {
        if (!Set.of("RSA", "EC", "EdDSA").contains(key.getAlgorithm())) {
            throw new IOException("the key's algorithm is " + key.getAlgorithm());
        }
        return key;
    }

    public static PublicKey publicKeyOf(PrivateKey key) throws GeneralSecurityException, IOException {
        KeyFactory factory = KeyFactory.getInstance(key.getAlgorithm());
        if (key instanceof RSAPrivateCrtKey rsa) {
            return factory.generatePublic(new RSAPublicKeySpec(rsa.getModulus(), rsa.getPublicExponent()));
        }
        AsymmetricKeyParameter parsed = PrivateKeyFactory.createKey(key.getEncoded());
        AsymmetricKeyParameter derived;
        if (parsed instanceof ECPrivateKeyParameters ec) {
            derived = new ECPublicKeyParameters(ec.getParameters().getG().multiply(ec.getD()), ec.getParameters());
        } else if (parsed instanceof Ed25519PrivateKeyParameters ed) {
            derived = ed.generatePublicKey();
        } else {
            throw new GeneralSecurityException("the public key cannot be derived from the private key");
        }
        return factory.generatePublic(new X509EncodedKeySpec(
                SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(derived).getEncoded()));
    }
}

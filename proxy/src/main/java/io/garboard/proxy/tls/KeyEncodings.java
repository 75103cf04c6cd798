package io.garboard.proxy.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.pkcs.RSAPublicKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;

/** Key conversions that the JDK lacks. A class of its own, so that Bouncy Castle is loaded only for them. */
public final class KeyEncodings {
    private KeyEncodings() {}

    static PrivateKey fromSec1(byte[] encoded) throws GeneralSecurityException, IOException {
        ECPrivateKey key = ECPrivateKey.getInstance(encoded);
        var algorithm = new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, key.getParametersObject());
        return KeyFactory.getInstance("EC")
                .generatePrivate(new PKCS8EncodedKeySpec(new PrivateKeyInfo(algorithm, key).getEncoded()));
    }

    static PublicKey fromPkcs1Public(byte[] encoded) throws GeneralSecurityException {
        RSAPublicKey key = RSAPublicKey.getInstance(encoded);
        return KeyFactory.getInstance("RSA")
                .generatePublic(new RSAPublicKeySpec(key.getModulus(), key.getPublicExponent()));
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

package io.garboard.proxy.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import com.nimbusds.jose.crypto.impl.BaseJWSProvider;
import com.nimbusds.jose.crypto.opts.AllowWeakRSAKey;
import com.nimbusds.jose.util.Base64URL;
import io.garboard.proxy.tls.KeyEncodings;
import io.garboard.proxy.tls.NativeCrypto;
import io.garboard.proxy.tls.PemFile;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The keys of {@code --auth-token jwt}.
 *
 * @param signer null if tokens are only verified
 */
record JwtKeys(@Nullable JWSSigner signer, JWSVerifier verifier) {
    private static final Pattern METHODS = Pattern.compile("(RS|PS|ES|HS)(256|384|512)|EdDSA");

    static JwtKeys read(JWSAlgorithm method, @Nullable Path publicKey, @Nullable Path privateKey)
            throws IOException, GeneralSecurityException {
        if (!METHODS.matcher(method.getName()).matches()) {
            throw new GeneralSecurityException("unknown sign-method \"" + method
                    + "\" (expected: EdDSA, or RS, PS, ES or HS with 256, 384 or 512)");
        }
        try {
            JwtKeys keys =
                    JWSAlgorithm.Family.HMAC_SHA.contains(method) ? secret(privateKey) : pair(publicKey, privateKey);
            if (!keys.verifier.supportedJWSAlgorithms().contains(method)) {
                throw new JOSEException("it is for " + keys.verifier.supportedJWSAlgorithms());
            }
            if (method.getName().startsWith("PS")) {
                keys.verifier.getJCAContext().setProvider(NativeCrypto.jdkPss());
                if (keys.signer != null) {
                    keys.signer.getJCAContext().setProvider(NativeCrypto.jdkPss());
                }
            }
            JWSHeader header = new JWSHeader(method);
            byte[] probe = {1};
            if (keys.signer != null && !keys.verifier.verify(header, probe, keys.signer.sign(header, probe))) {
                throw mismatch();
            }
            return keys;
        } catch (JOSEException e) {
            throw new GeneralSecurityException("the key does not fit " + method + ": " + e.getMessage(), e);
        }
    }

    private static GeneralSecurityException mismatch() {
        return new GeneralSecurityException("pub-key is not the public key of priv-key: leave pub-key out");
    }

    private static JwtKeys secret(@Nullable Path file) throws IOException, GeneralSecurityException, JOSEException {
        byte[] secret = file == null ? new byte[0] : PemFile.read(file).bytes();
        if (secret.length == 0) {
            throw new GeneralSecurityException("priv-key is missing or empty");
        }
        return new JwtKeys(new MACSigner(secret), new MACVerifier(secret));
    }

    private static JwtKeys pair(@Nullable Path publicFile, @Nullable Path privateFile)
            throws IOException, GeneralSecurityException, JOSEException {
        PrivateKey signingKey =
                privateFile == null ? null : PemFile.read(privateFile).privateKey();
        PublicKey verificationKey;
        if (publicFile != null) {
            verificationKey = PemFile.read(publicFile).publicKey();
        } else if (signingKey != null) {
            verificationKey = KeyEncodings.publicKeyOf(signingKey);
        } else {
            throw new GeneralSecurityException("pub-key is missing, and so is priv-key");
        }
        if (signingKey != null && !signingKey.getAlgorithm().equals(verificationKey.getAlgorithm())) {
            throw mismatch();
        }
        if (verificationKey instanceof RSAPublicKey rsa) {
            return new JwtKeys(
                    signingKey == null ? null : new RSASSASigner(signingKey, Set.of(AllowWeakRSAKey.getInstance())),
                    new RSASSAVerifier(rsa));
        }
        if (verificationKey instanceof ECPublicKey ec) {
            return new JwtKeys(
                    signingKey == null ? null : new ECDSASigner((ECPrivateKey) signingKey), new ECDSAVerifier(ec));
        }
        if (!(verificationKey instanceof EdECPublicKey)) {
            throw new JOSEException("it is a " + verificationKey.getAlgorithm() + " key");
        }
        Ed25519 ed = new Ed25519(verificationKey, signingKey);
        return new JwtKeys(signingKey == null ? null : ed, ed);
    }

    /** Signs and verifies with the JDK's Ed25519, because Nimbus's implementation needs the Tink library. */
    private static final class Ed25519 extends BaseJWSProvider implements JWSSigner, JWSVerifier {
        private final PublicKey publicKey;
        private final @Nullable PrivateKey privateKey;

        Ed25519(PublicKey publicKey, @Nullable PrivateKey privateKey) {
            super(Set.of(JWSAlgorithm.EdDSA));
            this.publicKey = publicKey;
            this.privateKey = privateKey;
        }

        @Override
        public Base64URL sign(JWSHeader header, byte[] input) throws JOSEException {
            try {
                Signature signature = Signature.getInstance("Ed25519");
                signature.initSign(privateKey);
                signature.update(input);
                return Base64URL.encode(signature.sign());
            } catch (GeneralSecurityException e) {
                throw new JOSEException(e.getMessage(), e);
            }
        }

        @Override
        public boolean verify(JWSHeader header, byte[] input, Base64URL signed) throws JOSEException {
            try {
                Signature signature = Signature.getInstance("Ed25519");
                signature.initVerify(publicKey);
                signature.update(input);
                return signature.verify(signed.decode());
            } catch (GeneralSecurityException e) {
                throw new JOSEException(e.getMessage(), e);
            }
        }
    }
}

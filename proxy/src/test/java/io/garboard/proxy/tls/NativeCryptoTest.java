package io.garboard.proxy.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.TlsKeyPair;
import io.garboard.core.auth.AuthInfo;
import io.garboard.proxy.auth.JwtTokens;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Security;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAPrivateKey;
import java.security.spec.AlgorithmParameterSpec;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.RSAKeyGenParameterSpec;
import java.security.spec.RSAPrivateKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Primitive;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x509.Time;
import org.bouncycastle.asn1.x509.V1TBSCertificateGenerator;
import org.bouncycastle.operator.DefaultSignatureAlgorithmIdentifierFinder;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** With the native provider in front, everything must come out as it does with the JDK alone. */
@EnabledOnOs(OS.LINUX)
class NativeCryptoTest {
    private static final String NATIVE = "AmazonCorrettoCryptoProvider";
    private static final String GCM = "AES/GCM/NoPadding";
    private static final byte[] MESSAGE = "signed".getBytes(StandardCharsets.UTF_8);
    private static final PSSParameterSpec PSS = pss("SHA-256", "SHA-256", 32);

    private static List<Arguments> signers;

    @BeforeAll
    static void install() throws Exception {
        assertThat(NativeCrypto.install()).isNull();
        signers = generateSigners();
    }

    @AfterAll
    static void remove() {
        Security.removeProvider("GarboardNative");
    }

    private static PSSParameterSpec pss(String digest, String maskDigest, int saltBytes) {
        return new PSSParameterSpec(digest, "MGF1", new MGF1ParameterSpec(maskDigest), saltBytes, 1);
    }

    private static KeyPair keys(String algorithm, AlgorithmParameterSpec parameters) throws Exception {
        KeyPairGenerator generator =
                KeyPairGenerator.getInstance(algorithm, algorithm.startsWith("RSA") ? "SunRsaSign" : "SunEC");
        generator.initialize(parameters);
        return generator.generateKeyPair();
    }

    private static KeyPair rsa(int bits, BigInteger exponent) throws Exception {
        return keys("RSA", new RSAKeyGenParameterSpec(bits, exponent));
    }

    static Stream<Arguments> signers() {
        return signers.stream();
    }

    private static List<Arguments> generateSigners() throws Exception {
        KeyPair usual = rsa(2048, RSAKeyGenParameterSpec.F4);
        RSAPrivateKey full = (RSAPrivateKey) usual.getPrivate();
        PrivateKey withoutCrt = KeyFactory.getInstance("RSA")
                .generatePrivate(new RSAPrivateKeySpec(full.getModulus(), full.getPrivateExponent()));
        List<Arguments> all = new ArrayList<>(List.of(
                Arguments.of("RSA", usual, "RSASSA-PSS", PSS),
                Arguments.of("RSA, 1024 bits", rsa(1024, RSAKeyGenParameterSpec.F4), "RSASSA-PSS", PSS),
                Arguments.of("RSA, 2049 bits", rsa(2049, RSAKeyGenParameterSpec.F4), "RSASSA-PSS", PSS),
                Arguments.of("RSA, exponent 3", rsa(1024, RSAKeyGenParameterSpec.F0), "RSASSA-PSS", PSS),
                Arguments.of(
                        "RSA, 41-bit exponent",
                        rsa(1024, BigInteger.TWO.pow(40).nextProbablePrime()),
                        "RSASSA-PSS",
                        PSS),
                Arguments.of("RSA without CRT", new KeyPair(usual.getPublic(), withoutCrt), "RSASSA-PSS", PSS),
                Arguments.of(
                        "a key for PSS only",
                        keys("RSASSA-PSS", new RSAKeyGenParameterSpec(2048, RSAKeyGenParameterSpec.F4, PSS)),
                        "RSASSA-PSS",
                        PSS),
                Arguments.of("no salt", usual, "RSASSA-PSS", pss("SHA-256", "SHA-256", 0)),
                Arguments.of("the longest salt", usual, "RSASSA-PSS", pss("SHA-256", "SHA-256", 222)),
                Arguments.of("two digests", usual, "RSASSA-PSS", pss("SHA-512", "SHA-1", 64)),
                Arguments.of("a truncated digest", usual, "RSASSA-PSS", pss("SHA-512/256", "SHA-512/256", 32)),
                Arguments.of("SHA-3", usual, "RSASSA-PSS", pss("SHA3-256", "SHA3-256", 32))));
        for (String curve : List.of("secp256r1", "secp384r1", "secp521r1")) {
            for (String algorithm : List.of("SHA256withECDSA", "SHA384withECDSA")) {
                all.add(Arguments.of(
                        curve + ", " + algorithm, keys("EC", new ECGenParameterSpec(curve)), algorithm, null));
            }
        }
        return all;
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("signers")
    void verifiesCertificatesThatTheJdkSigned(
            String name, KeyPair pair, String algorithm, AlgorithmParameterSpec parameters) throws Exception {
        X500Name subject = new X500Name("CN=test");
        Signature jdk = Signature.getInstance(algorithm, parameters == null ? "SunEC" : "SunRsaSign");
        AlgorithmIdentifier identifier;
        if (parameters == null) {
            identifier = new DefaultSignatureAlgorithmIdentifierFinder().find(algorithm);
        } else {
            jdk.setParameter(parameters);
            identifier = new AlgorithmIdentifier(
                    PKCSObjectIdentifiers.id_RSASSA_PSS,
                    ASN1Primitive.fromByteArray(jdk.getParameters().getEncoded()));
        }
        var fields = new V1TBSCertificateGenerator();
        fields.setSerialNumber(new ASN1Integer(1));
        fields.setSignature(identifier);
        fields.setIssuer(subject);
        fields.setSubject(subject);
        fields.setStartDate(new Time(Date.from(Instant.EPOCH)));
        fields.setEndDate(new Time(Date.from(Instant.EPOCH)));
        fields.setSubjectPublicKeyInfo(
                SubjectPublicKeyInfo.getInstance(pair.getPublic().getEncoded()));
        var content = fields.generateTBSCertificate();
        jdk.initSign(pair.getPrivate());
        jdk.update(content.getEncoded());
        byte[] der =
                new DERSequence(new ASN1Encodable[] {content, identifier, new DERBitString(jdk.sign())}).getEncoded();

        parse(der).verify(pair.getPublic());
        der[der.length - 1] ^= 1;
        assertThatThrownBy(() -> parse(der).verify(pair.getPublic())).isInstanceOf(SignatureException.class);
    }

    private static X509Certificate parse(byte[] der) throws Exception {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(der));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("signers")
    void everyKeyCompletesAHandshake(String name, KeyPair pair) throws Exception {
        X500Name subject = new X500Name("CN=test");
        byte[] der = new CertificateDraft(subject, subject, pair.getPublic(), Instant.EPOCH, Instant.EPOCH)
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                .sign(keys("EC", new ECGenParameterSpec("secp256r1")).getPrivate());
        TlsConfig config = TlsConfig.of(Path.of("cert"), Path.of("key"));
        assertThatCode(() -> TlsEngine.verifyKeyPair(TlsKeyPair.of(pair.getPrivate(), parse(der)), config, true))
                .doesNotThrowAnyException();
    }

    @ParameterizedTest
    @ValueSource(strings = {"PS256", "RS256"})
    void tokensAreSignedWithAKeyThatAwsLcRejects(String method, @TempDir Path directory) throws Exception {
        byte[] key = rsa(2048, BigInteger.TWO.pow(40).nextProbablePrime())
                .getPrivate()
                .getEncoded();
        Path file = Files.writeString(directory.resolve("key"), SelfSigned.pem("PRIVATE KEY", key));
        JwtTokens tokens = JwtTokens.of(method, null, file, Duration.ofMinutes(5), () -> 0);
        AuthInfo user = new AuthInfo("root", 7);
        assertThat(tokens.parse(tokens.sign(user)).user()).isEqualTo(user);
    }

    @Test
    void signsWithPkcs1AndLeavesVerifyingToTheJdk() throws Exception {
        KeyPair pair = rsa(2048, RSAKeyGenParameterSpec.F4);
        Signature signer = Signature.getInstance("SHA256withRSA");
        signer.initSign(pair.getPrivate());
        signer.update(MESSAGE);
        Signature verifier = Signature.getInstance("SHA256withRSA");
        verifier.initVerify(pair.getPublic());
        verifier.update(MESSAGE);

        assertThat(verifier.verify(signer.sign())).isTrue();
        assertThat(signer.getProvider().getName()).isEqualTo(NATIVE);
        assertThat(verifier.getProvider().getName()).isEqualTo("SunRsaSign");
    }

    @Test
    void theRsaKeyOfAnotherCertificateIsRefusedAsSuch() throws Exception {
        X500Name subject = new X500Name("CN=test");
        byte[] der = new CertificateDraft(
                        subject,
                        subject,
                        rsa(2048, RSAKeyGenParameterSpec.F4).getPublic(),
                        Instant.EPOCH,
                        Instant.EPOCH)
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                .sign(keys("EC", new ECGenParameterSpec("secp256r1")).getPrivate());
        PrivateKey other = rsa(2048, RSAKeyGenParameterSpec.F4).getPrivate();

        assertThatThrownBy(() -> TlsKeyPair.of(other, parse(der))).hasMessageContaining("does not match");
    }

    @Test
    void takesOverRecordsAndLeavesParsingToTheJdk() throws Exception {
        assertThat(Cipher.getInstance(GCM).getProvider().getName()).isEqualTo(NATIVE);
        assertThat(Signature.getInstance("SHA256withECDSA").getProvider().getName())
                .isEqualTo(NATIVE);
        assertThat(KeyFactory.getInstance("RSA").getProvider().getName()).isEqualTo("SunRsaSign");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 15, 16, 4095, 4096, 4097, 16384, 70_000, 1_600_000})
    void ciphertextIsTheJdks(int length) throws Exception {
        Random random = new Random(length);
        byte[] key = new byte[32];
        byte[] nonce = new byte[12];
        byte[] clear = new byte[length];
        List.of(key, nonce, clear).forEach(random::nextBytes);
        Cipher jdk = Cipher.getInstance(GCM, "SunJCE");
        Cipher ours = Cipher.getInstance(GCM);
        byte[] sealed = init(jdk, Cipher.ENCRYPT_MODE, key, nonce).doFinal(clear);
        assertThat(init(ours, Cipher.ENCRYPT_MODE, key, nonce).doFinal(clear)).isEqualTo(sealed);

        // In place and off the heap, as TLS does it.
        ByteBuffer record = ByteBuffer.allocateDirect(sealed.length).put(sealed).flip();
        int opened = init(ours, Cipher.DECRYPT_MODE, key, nonce).doFinal(record.duplicate(), record);
        assertThat(record.slice(0, opened)).isEqualTo(ByteBuffer.wrap(clear));

        sealed[random.nextInt(sealed.length)] ^= 1;
        assertThatThrownBy(() -> init(ours, Cipher.DECRYPT_MODE, key, nonce).doFinal(sealed))
                .isInstanceOf(AEADBadTagException.class);
    }

    private static Cipher init(Cipher cipher, int mode, byte[] key, byte[] nonce) throws Exception {
        cipher.init(mode, new SecretKeySpec(key, "AES"), new GCMParameterSpec(128, nonce));
        cipher.updateAAD(MESSAGE);
        return cipher;
    }
}

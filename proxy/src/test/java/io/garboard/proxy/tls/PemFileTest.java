package io.garboard.proxy.tls;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.security.spec.RSAKeyGenParameterSpec.F4;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.internal.common.util.MinifiedBouncyCastleProvider;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.security.PublicKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.RSAPublicKey;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.ECNamedCurveTable;
import org.bouncycastle.asn1.x9.X962Parameters;
import org.bouncycastle.asn1.x9.X9ECParameters;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PemFileTest {
    private final TlsKeyPair pair = new TestAuthority("ca").issue("leaf");
    private final String key = SelfSigned.pem("PRIVATE KEY", pair.privateKey().getEncoded());

    @TempDir
    Path dir;

    private String certificate() throws Exception {
        return SelfSigned.pem("CERTIFICATE", pair.certificateChain().get(0).getEncoded());
    }

    private PemFile file(String text, Charset charset) throws IOException {
        return PemFile.read(Files.writeString(dir.resolve("file.pem"), text, charset));
    }

    @Test
    void aFileIsReadHoweverItWasSaved() throws Exception {
        String both = key + certificate();
        for (String text : List.of(
                both,
                "\ufeff" + both,
                both.replace("\n", "\r\n"),
                both.replace("\n", "\r"),
                both.strip(),
                both.indent(4),
                key.strip() + certificate(),
                "Bag Attributes\n" + both + "the end")) {
            for (Charset charset : List.of(UTF_8, StandardCharsets.UTF_16LE)) {
                assertThat(file(text, charset).certificates()).isEqualTo(pair.certificateChain());
                assertThat(file(text, charset).privateKey()).isEqualTo(pair.privateKey());
            }
        }
    }

    /** Armeria registers a provider for the whole process while any thread builds a TLS context. */
    @Test
    void keysAreReadWhileArmeriaBuildsAContext() throws Exception {
        PublicKey expected = pair.certificateChain().get(0).getPublicKey();
        PemFile file = file(key + SelfSigned.pem("PUBLIC KEY", expected.getEncoded()), UTF_8);
        MinifiedBouncyCastleProvider.call(() -> {
            assertThatCode(() -> {
                        assertThat(file.privateKey()).isEqualTo(pair.privateKey());
                        assertThat(file.publicKey()).isEqualTo(expected);
                    })
                    .doesNotThrowAnyException();
        });
    }

    /** A key that is accepted by chance would be refused at the next start. Go refuses both of these too. */
    @Test
    void keysThatOnlyArmeriasProviderReadsAreRefused() throws Exception {
        X9ECParameters curve = ECNamedCurveTable.getByName("P-256");
        var explicit = new ECPrivateKey(256, BigInteger.TEN, new X962Parameters(curve));
        var compressed = new SubjectPublicKeyInfo(
                new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, X9ObjectIdentifiers.prime256v1),
                curve.getG().getEncoded(true));
        PemFile file = file(
                SelfSigned.pem("EC PRIVATE KEY", explicit.getEncoded())
                        + SelfSigned.pem("PUBLIC KEY", compressed.getEncoded()),
                UTF_8);
        Runnable refused = () -> {
            assertThatThrownBy(file::privateKey).hasMessageContaining("cannot parse the private key");
            assertThatThrownBy(file::publicKey).hasMessageContaining("cannot parse the public key");
        };
        refused.run();
        MinifiedBouncyCastleProvider.call(refused);
    }

    @Test
    void certificatesThatOnlyArmeriasProviderReadsAreRefused() throws Exception {
        X9ECParameters curve = ECNamedCurveTable.getByName("P-256");
        var explicit = new SubjectPublicKeyInfo(
                new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, new X962Parameters(curve)),
                curve.getG().getEncoded(false));
        var compressed = new SubjectPublicKeyInfo(
                new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, X9ObjectIdentifiers.prime256v1),
                curve.getG().getEncoded(true));
        var shortModulus = new SubjectPublicKeyInfo(
                new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE),
                new RSAPublicKey(
                        curve.getN().multiply(curve.getN().shiftRight(64).nextProbablePrime()), F4));
        for (var subjectKey : List.of(explicit, compressed, shortModulus)) {
            for (PemFile file : certificateFiles(subjectKey)) {
                Runnable refused = () -> assertThatThrownBy(file::certificates).isInstanceOf(TlsFileException.class);
                refused.run();
                MinifiedBouncyCastleProvider.call(refused);
            }
        }
    }

    /** A bundle of CAs may hold keys of any algorithm, even of one that this Java does not know. */
    @Test
    void certificatesAreReadWhileArmeriaBuildsAContext() throws Exception {
        var keys = new ArrayList<SubjectPublicKeyInfo>();
        keys.add(new SubjectPublicKeyInfo(new AlgorithmIdentifier(new ASN1ObjectIdentifier("2.999")), new byte[32]));
        for (String algorithm : List.of("EC", "RSA", "RSASSA-PSS", "DSA", "Ed25519")) {
            PublicKey generated =
                    KeyPairGenerator.getInstance(algorithm).generateKeyPair().getPublic();
            keys.add(SubjectPublicKeyInfo.getInstance(generated.getEncoded()));
        }
        for (var subjectKey : keys) {
            for (PemFile file : certificateFiles(subjectKey)) {
                Runnable read = () -> assertThatCode(file::certificates).doesNotThrowAnyException();
                read.run();
                MinifiedBouncyCastleProvider.call(read);
            }
        }
    }

    /** A certificate for that key, as PEM and as DER. */
    private List<PemFile> certificateFiles(SubjectPublicKeyInfo subjectKey) throws Exception {
        X500Name name = new X500Name("CN=leaf");
        Date epoch = Date.from(Instant.EPOCH);
        byte[] der = new X509v3CertificateBuilder(name, BigInteger.ONE, epoch, epoch, name, subjectKey)
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.privateKey()))
                .getEncoded();
        return List.of(
                file(SelfSigned.pem("CERTIFICATE", der), UTF_8),
                PemFile.read(Files.write(dir.resolve("file.der"), der)));
    }

    @Test
    void aDisabledCaIsNotTrusted() throws Exception {
        String ca = certificate();
        for (String disabled :
                List.of(ca.replaceAll("(?m)^", "# "), ca.indent(2), ca.replace(" CERT", " TRUSTED CERT"))) {
            assertThat(file(disabled + ca, UTF_8).authorities()).hasSize(1);
        }
    }

    @Test
    void errorsNameTheFileAndTheCause() throws Exception {
        PemFile cut = file(certificate() + certificate().substring(0, 100), UTF_8);
        assertThatThrownBy(cut::certificates).hasMessageContaining("file.pem is truncated");
        for (String text :
                List.of("-----BEGIN CERT\n" + certificate(), certificate().substring(0, 100) + "\n" + certificate())) {
            assertThatThrownBy(file(certificate() + text, UTF_8)::certificates).hasMessageContaining("is truncated");
        }
        assertThatThrownBy(file(key.replaceFirst("\n", "\nProc-Type: 4,ENCRYPTED\n"), UTF_8)::privateKey)
                .hasMessageContaining("passphrase");
        assertThatThrownBy(file(certificate(), UTF_8)::privateKey).hasMessageContaining("no private key in");
        assertThatThrownBy(file(key, UTF_8)::certificates).hasMessageContaining("no certificate in");
        assertThatThrownBy(file("", UTF_8)::revokedSerials).hasMessageContaining("no valid CRL in");
        assertThatThrownBy(file(key.replace("PRIVATE", "ENCRYPTED PRIVATE"), UTF_8)::privateKey)
                .hasMessageContaining("passphrase");
        assertThatThrownBy(file(SelfSigned.pem("EC PRIVATE KEY", new byte[40]), UTF_8)::privateKey)
                .hasMessageContaining("cannot parse the private key");
        byte[] unsupported = KeyPairGenerator.getInstance("X25519")
                .generateKeyPair()
                .getPrivate()
                .getEncoded();
        assertThatThrownBy(file(SelfSigned.pem("PRIVATE KEY", unsupported), UTF_8)::privateKey)
                .hasMessageContaining("expected: RSA, ECDSA");
        assertThatThrownBy(() -> PemFile.read(dir.resolve("none")))
                .hasMessageContaining("none: no such file or directory");
    }
}

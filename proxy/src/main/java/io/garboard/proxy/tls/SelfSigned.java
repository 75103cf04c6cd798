package io.garboard.proxy.tls;

import io.garboard.spi.files.DurableFiles;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.DEROctetString;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;

/** The self-signed certificate of {@code --auto-tls}, which is generated once and kept in the data directory. */
public final class SelfSigned {

    private static final X500Principal NAME = new X500Principal("CN=etcd,O=etcd");
    private static final Base64.Encoder PEM = Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII));

    private SelfSigned() {}

    /** Returns the settings with the paths that {@link #findOrCreate} uses, without touching the files. */
    public static TlsConfig in(Path directory) {
        return TlsConfig.of(directory.resolve("cert.pem"), directory.resolve("key.pem"));
    }

    /**
     * Finds {@code cert.pem} and {@code key.pem} in a directory, or generates them.
     *
     * @param hosts names and addresses that clients use
     * @param validityYears how long a new certificate is valid (etcd's {@code --self-signed-cert-validity})
     * @throws IOException if the files cannot be written; no mismatched pair is left behind
     */
    public static TlsConfig findOrCreate(Path directory, List<String> hosts, int validityYears, Instant now)
            throws IOException {
        if (validityYears <= 0) {
            throw new IllegalArgumentException("self-signed-cert-validity: " + validityYears + " (expected: > 0)");
        }
        TlsConfig files = in(directory);
        Path certFile = files.certFile();
        Path keyFile = files.keyFile();
        if (isMissing(certFile) || isMissing(keyFile)) {
            DurableFiles.createDirectories(directory);
            // The certificate is deleted first and written last, so that a crash cannot pair it with the wrong key.
            Files.deleteIfExists(certFile);
            create(certFile, keyFile, hosts, validityYears, now);
        }
        return files;
    }

    private static void create(Path certFile, Path keyFile, List<String> hosts, int validityYears, Instant now)
            throws IOException {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            KeyPair pair = generator.generateKeyPair();
            X500Name name = X500Name.getInstance(NAME.getEncoded());
            CertificateDraft draft = new CertificateDraft(
                            name,
                            name,
                            pair.getPublic(),
                            now.minus(Duration.ofMinutes(5)),
                            now.plus(Duration.ofDays(365L * validityYears)))
                    .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                    .addExtension(
                            Extension.keyUsage,
                            true,
                            new KeyUsage(KeyUsage.digitalSignature | KeyUsage.keyCertSign | KeyUsage.cRLSign))
                    .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(new KeyPurposeId[] {
                        KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth
                    }));
            if (!hosts.isEmpty()) {
                draft.addExtension(Extension.subjectAlternativeName, false, names(hosts));
            }
            byte[] certificate = draft.sign(pair.getPrivate());
            DurableFiles.write(
                    keyFile, pem("PRIVATE KEY", pair.getPrivate().getEncoded()).getBytes(StandardCharsets.US_ASCII));
            DurableFiles.write(certFile, pem("CERTIFICATE", certificate).getBytes(StandardCharsets.US_ASCII));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot generate a self-signed certificate: " + e.getMessage(), e);
        }
    }

    static GeneralNames names(List<String> hosts) {
        return new GeneralNames(hosts.stream()
                .map(host -> {
                    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
                    return address == null
                            ? new GeneralName(GeneralName.dNSName, host)
                            : new GeneralName(GeneralName.iPAddress, new DEROctetString(address));
                })
                .toArray(GeneralName[]::new));
    }

    static String pem(String type, byte[] content) {
        return "-----BEGIN " + type + "-----\n" + PEM.encodeToString(content) + "\n-----END " + type + "-----\n";
    }

    /** An empty file counts as missing, because an older release could leave one after a power failure. */
    private static boolean isMissing(Path file) throws IOException {
        return Files.notExists(file) || Files.size(file) == 0;
    }
}

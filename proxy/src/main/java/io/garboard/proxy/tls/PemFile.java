package io.garboard.proxy.tls;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CRLException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Parses certificates, keys and CRLs from a file. As in Go, other text and blocks are skipped, and a key's encoding is
 * detected regardless of its label. Errors name the file but never quote its contents. Immutable.
 */
public final class PemFile {
    private static final int MAX_BYTES = 32 << 20;
    private static final Pattern MARKER = Pattern.compile("-(BEGIN|END) ([A-Z0-9 ]{1,40})-");
    private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA");

    private final Path path;
    private final byte[] content;

    private PemFile(Path path, byte[] content) {
        this.path = path;
        this.content = content;
    }

    public static PemFile read(Path path) throws IOException {
        byte[] content;
        try (InputStream in = Files.newInputStream(path)) {
            content = in.readNBytes(MAX_BYTES + 1);
        } catch (NoSuchFileException e) {
            throw new IOException("cannot read " + path + ": no such file or directory", e);
        } catch (AccessDeniedException e) {
            throw new IOException("cannot read " + path + ": permission denied", e);
        } catch (IOException e) {
            throw new IOException("cannot read " + path + ": " + e.getMessage(), e);
        }
        if (content.length > MAX_BYTES) {
            throw new IOException(path + " is larger than 32 MiB: check that it is a certificate, key or CRL");
        }
        return new PemFile(path, content);
    }

    public byte[] bytes() {
        return content.clone();
    }

    /** Compares contents, because timestamps are unreliable for files that are replaced by swapping a symlink. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PemFile file && Arrays.equals(content, file.content);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(content);
    }

    @Override
    public String toString() {
        return path.toString();
    }

    /** Returns the certificates in file order, or throws if there are none. Also reads DER and PKCS #7. */
    public List<X509Certificate> certificates() throws IOException {
        return certificates(blocks("CERTIFICATE"));
    }

    /** Returns the CAs. Like Go, skips indented blocks and TRUSTED CERTIFICATE blocks, which may express distrust. */
    List<X509Certificate> authorities() throws IOException {
        return certificates(blocks("CERTIFICATE", true));
    }

    private List<X509Certificate> certificates(List<byte[]> blocks) throws IOException {
        List<X509Certificate> found = new ArrayList<>();
        try {
            LenientCertificateFactory factory = new LenientCertificateFactory();
            for (byte[] block : blocks) {
                found.add((X509Certificate) factory.engineGenerateCertificate(new ByteArrayInputStream(block)));
            }
            if (blocks.isEmpty()) {
                factory.engineGenerateCertificates(new ByteArrayInputStream(content))
                        .forEach(one -> found.add((X509Certificate) one));
            }
        } catch (CertificateException e) {
            if (!blocks.isEmpty()) {
                throw new IOException(
                        "certificate " + (found.size() + 1) + " in " + path
                                + " is malformed: inspect it with openssl x509",
                        e);
            }
        }
        if (found.isEmpty()) {
            throw new IOException(
                    "no certificate in " + path + " (expected: a PEM block BEGIN CERTIFICATE, not indented)");
        }
        return List.copyOf(found);
    }

    /** Returns the serial numbers that any CRL in the file revokes. Issuers are ignored, as in etcd. */
    Set<BigInteger> revokedSerials() throws IOException {
        Set<BigInteger> serials = new HashSet<>();
        List<byte[]> blocks = blocks("CRL");
        try {
            for (byte[] block : blocks.isEmpty() ? List.of(content) : blocks) {
                X509CRL crl =
                        (X509CRL) CertificateFactory.getInstance("X.509").generateCRL(new ByteArrayInputStream(block));
                var entries = crl.getRevokedCertificates();
                if (entries != null) {
                    entries.forEach(entry -> serials.add(entry.getSerialNumber()));
                }
            }
        } catch (CertificateException | CRLException e) {
            throw new IOException("no valid CRL in " + path + " (expected: DER, or PEM blocks BEGIN X509 CRL)", e);
        }
        return serials;
    }

    /** Returns the file's first private key, which may be encoded as PKCS #8, PKCS #1 or SEC 1. */
    public PrivateKey privateKey() throws IOException {
        List<byte[]> blocks = blocks("PRIVATE KEY");
        if (blocks.isEmpty()) {
            throw new IOException(
                    "no private key in " + path + " (expected: a PEM block; are certificate and key swapped?)");
        }
        byte[] key = blocks.get(0);
        try {
            for (String algorithm : ALGORITHMS) {
                try {
                    return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(key));
                } catch (InvalidKeySpecException e) {
                    // Try the next algorithm, and then the other encodings.
                }
            }
            try {
                return (PrivateKey) KeyFactory.getInstance("RSA").translateKey(new Pkcs1Key(key));
            } catch (InvalidKeyException e) {
                return KeyEncodings.fromSec1(key);
            }
        } catch (GeneralSecurityException | IOException | RuntimeException e) {
            throw new IOException(
                    "cannot parse the private key in " + path
                            + " (expected: RSA, ECDSA on a named curve or Ed25519, as PKCS #8, PKCS #1 or SEC 1)",
                    e);
        }
    }

    /** Returns the file's first public key or, if there is none, the key of its first certificate. */
    public PublicKey publicKey() throws IOException {
        List<byte[]> blocks = blocks("PUBLIC KEY");
        if (blocks.isEmpty()) {
            if (blocks("CERTIFICATE").isEmpty()) {
                throw new IOException("no public key in " + path + " (expected: a public key or certificate in PEM)");
            }
            return certificates().get(0).getPublicKey();
        }
        try {
            for (String algorithm : ALGORITHMS) {
                try {
                    return KeyFactory.getInstance(algorithm).generatePublic(new X509EncodedKeySpec(blocks.get(0)));
                } catch (InvalidKeySpecException e) {
                    // Try the next algorithm, and then PKCS #1.
                }
            }
            return KeyEncodings.fromPkcs1Public(blocks.get(0));
        } catch (GeneralSecurityException | RuntimeException e) {
            throw new IOException("cannot parse the public key in " + path + " (expected: RSA, ECDSA or Ed25519)", e);
        }
    }

    private List<byte[]> blocks(String typeSuffix) throws IOException {
        return blocks(typeSuffix, false);
    }

    /**
     * Decodes the PEM blocks whose type has the suffix. Fails if one has no END line, because a half-written chain or
     * CRL must not replace a complete one.
     */
    private List<byte[]> blocks(String typeSuffix, boolean strict) throws IOException {
        // Remove NUL bytes, so that the UTF-16 files that PowerShell writes can be read.
        String text = new String(content, StandardCharsets.ISO_8859_1).replace("\0", "");
        List<byte[]> blocks = new ArrayList<>();
        // Split END and BEGIN markers that share a line, as after concatenating files without a final newline.
        text = text.replace("----------", "-----\n-----");
        Matcher marker = MARKER.matcher(text);
        while (marker.find()) {
            String type = marker.group(2);
            if (!marker.group(1).equals("BEGIN")
                    || !type.endsWith(typeSuffix)
                    || (strict && type.startsWith("TRUSTED"))
                    || isComment(text, marker.start(), strict)) {
                continue;
            }
            int start = marker.end();
            if (!marker.find() || !marker.group(1).equals("END")) {
                throw new IOException(path + " is truncated: a block has no END " + type);
            }
            String body = text.substring(start, marker.start()).replace("-", "");
            if (type.startsWith("ENCRYPTED") || body.contains(",ENCRYPTED")) {
                throw new IOException("the key in " + path + " has a passphrase: remove it with openssl pkey");
            }
            try {
                blocks.add(Base64.getMimeDecoder()
                        .decode(body.lines().filter(line -> !line.contains(":")).collect(Collectors.joining())));
            } catch (IllegalArgumentException e) {
                throw new IOException("a " + type + " block in " + path + " is not valid base64", e);
            }
        }
        return blocks;
    }

    /** Whether the marker is commented out, or indented if {@code orIndented}. Such a CA must not be trusted. */
    private static boolean isComment(String text, int marker, boolean orIndented) {
        for (int i = marker - 1; i >= 0 && text.charAt(i) != '\n' && text.charAt(i) != '\r'; i--) {
            char c = text.charAt(i);
            // Ignore non-ASCII bytes, which are assumed to be a byte order mark.
            if ((orIndented || c > ' ') && c < 0x80 && c != '-') {
                return true;
            }
        }
        return false;
    }

    /** Wraps a PKCS #1 key, kubeadm's default. The JDK parses PKCS #1 only from a key that reports this format. */
    private static final class Pkcs1Key implements PrivateKey {
        private final byte[] encoded;

        Pkcs1Key(byte[] encoded) {
            this.encoded = encoded;
        }

        @Override
        public String getAlgorithm() {
            return "RSA";
        }

        @Override
        public String getFormat() {
            return "PKCS#1";
        }

        @Override
        public byte[] getEncoded() {
            return encoded.clone();
        }
    }
}

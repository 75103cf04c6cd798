package io.garboard.proxy.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.util.Arrays;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERBitString;
import org.bouncycastle.asn1.DERSequence;
import org.bouncycastle.asn1.DERUTCTime;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.junit.jupiter.api.Test;

class LenientCertificateFactoryTest {
    @Test
    void anUnnamedCertificateVerifiesUnlessItsSignedPartIsAltered() throws Exception {
        KeyPair keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
        DERSequence algorithm = sequence(X9ObjectIdentifiers.ecdsa_with_SHA256);
        DERSequence validity = sequence(new DERUTCTime("200101000000Z"), new DERUTCTime("300101000000Z"));
        DERSequence signed = sequence(
                new ASN1Integer(1),
                algorithm,
                sequence(),
                validity,
                sequence(),
                ASN1Sequence.getInstance(keys.getPublic().getEncoded()));
        Signature signature = Signature.getInstance("SHA256withECDSA");
        signature.initSign(keys.getPrivate());
        signature.update(signed.getEncoded());
        byte[] encoded =
                sequence(signed, algorithm, new DERBitString(signature.sign())).getEncoded();

        parse(encoded).verify(keys.getPublic());
        assertThat(parse(encoded).getEncoded()).isEqualTo(encoded);
        for (int at = 0; at < signed.getEncoded().length; at++) {
            byte[] truncated = Arrays.copyOf(encoded, at);
            assertThatThrownBy(() -> parse(truncated)).isInstanceOf(CertificateException.class);
            for (int mask : new int[] {1, 0x20, 0x80}) {
                byte[] altered = encoded.clone();
                altered[at] ^= (byte) mask;
                assertThatThrownBy(() -> parse(altered).verify(keys.getPublic()), "byte %d, mask %d", at, mask)
                        .isInstanceOfAny(CertificateException.class, SignatureException.class);
            }
        }
    }

    @Test
    void deeplyNestedSequencesAreRefused() {
        ByteBuffer nested = ByteBuffer.allocate(1 << 16);
        while (nested.hasRemaining()) {
            nested.putInt(0x3082_0000 + nested.remaining() - 4);
        }
        assertThatThrownBy(() -> parse(nested.array())).isInstanceOf(CertificateException.class);
    }

    private static DERSequence sequence(ASN1Encodable... elements) {
        return new DERSequence(elements);
    }

    private static Certificate parse(byte[] encoded) throws CertificateException {
        return new LenientCertificateFactory().engineGenerateCertificate(new ByteArrayInputStream(encoded));
    }
}

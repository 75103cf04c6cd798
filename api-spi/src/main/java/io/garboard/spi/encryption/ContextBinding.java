package io.garboard.spi.encryption;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Optional;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Binds a context to a secret, for key services whose protocol has no associated data. The service wraps the secret
 * together with a MAC of the context:
 *
 * <pre>
 *   secret (n bytes) | HMAC-SHA256(key = secret, "garboard context v1" 0x00 | context) (32 bytes)
 * </pre>
 *
 * <p>The MAC is wrapped too, so it reveals nothing. It also detects tampering if the service's wrapping is not
 * authenticated, since changed bytes yield a different secret or MAC. Secrets shorter than 16 bytes can be bound, but
 * guessing one is easier than breaking the MAC.
 */
public final class ContextBinding {

    /** The number of bytes that {@link #bind} adds to a secret. */
    public static final int OVERHEAD_BYTES = 32;

    private static final byte[] LABEL = "garboard context v1\0".getBytes(StandardCharsets.US_ASCII);
    private static final String MAC = "HmacSHA256";

    private ContextBinding() {}

    /** Returns the bytes to wrap in place of {@code secret}, in a new array that the caller must wipe. */
    public static byte[] bind(byte[] secret, byte[] context) {
        byte[] code = code(secret, context);
        byte[] bound = Arrays.copyOf(secret, secret.length + OVERHEAD_BYTES);
        System.arraycopy(code, 0, bound, secret.length, OVERHEAD_BYTES);
        return bound;
    }

    /**
     * Returns the secret in {@code bound}, in a new array that the caller must wipe. Returns empty if the secret was
     * bound to another context, or if the bytes were changed.
     */
    public static Optional<byte[]> open(byte[] bound, byte[] context) {
        if (bound.length <= OVERHEAD_BYTES) {
            return Optional.empty();
        }
        byte[] secret = Arrays.copyOf(bound, bound.length - OVERHEAD_BYTES);
        byte[] found = Arrays.copyOfRange(bound, secret.length, bound.length);
        if (MessageDigest.isEqual(found, code(secret, context))) {
            return Optional.of(secret);
        }
        Arrays.fill(secret, (byte) 0);
        return Optional.empty();
    }

    private static byte[] code(byte[] secret, byte[] context) {
        try {
            Mac mac = Mac.getInstance(MAC);
            mac.init(new SecretKeySpec(secret, MAC));
            mac.update(LABEL);
            return mac.doFinal(context);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java has no " + MAC, e);
        }
    }
}

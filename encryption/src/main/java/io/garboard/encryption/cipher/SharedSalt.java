package io.garboard.encryption.cipher;

import java.security.SecureRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Supplies the salt for new values. Up to {@value #VALUES_MAX} values share a salt, and thus a key, so readers derive
 * that key only once. Their random 96-bit nonces collide with a probability of 2<sup>-57</sup>. Thread-safe.
 */
final class SharedSalt {

    static final int VALUES_MAX = 1 << 20;

    private static final class Salt {
        private final byte[] bytes = new byte[EncryptedValue.SALT_BYTES];
        private final AtomicInteger values = new AtomicInteger();
    }

    private final SecureRandom random;
    private volatile @Nullable Salt current;

    SharedSalt(SecureRandom random) {
        this.random = random;
    }

    /** Writes the salt for a new value, and counts that use towards {@link #VALUES_MAX}. */
    void write(byte[] target, int offset) {
        Salt salt = current;
        while (salt == null || salt.values.getAndIncrement() >= VALUES_MAX) {
            salt = replace(salt);
        }
        System.arraycopy(salt.bytes, 0, target, offset, EncryptedValue.SALT_BYTES);
    }

    @SuppressWarnings("ReferenceEquality") // detects whether another thread has already replaced the salt
    private synchronized Salt replace(@Nullable Salt usedUp) {
        Salt next = current;
        if (next == null || next == usedUp) {
            next = new Salt();
            random.nextBytes(next.bytes);
            current = next;
        }
        return next;
    }
}

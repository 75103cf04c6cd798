package io.garboard.encryption.cipher;

import com.google.protobuf.ByteString;
import io.garboard.encryption.keyring.Keyring;
import org.jspecify.annotations.Nullable;

/** Identifies the data key that encrypted a value. The header can be read without any key. */
public record CiphertextHeader(Keyring.Id keyring, int epoch) {

    /** Parses the value's header. Returns null if the magic number, version or length is not a ciphertext's. */
    public static @Nullable CiphertextHeader of(ByteString value) {
        if (value.size() < ValueCipher.OVERHEAD_BYTES
                || value.byteAt(EncryptedValue.VERSION_OFFSET) != EncryptedValue.VERSION) {
            return null;
        }
        byte[] header = value.substring(0, EncryptedValue.SALT_OFFSET).toByteArray();
        return ValueCipher.isEncrypted(header)
                ? new CiphertextHeader(
                        Keyring.Id.read(header, EncryptedValue.KEYRING_OFFSET), EncryptedValue.epoch(header, 0))
                : null;
    }

    /** Returns whether {@code candidate} has the data key that this header names, and has not retired it. */
    public boolean isIn(Keyring candidate) {
        return candidate.id().equals(keyring)
                && candidate.epoch(epoch).filter(found -> !found.isRetired()).isPresent();
    }

    @Override
    public String toString() {
        return "epoch " + Integer.toUnsignedString(epoch) + " of keyring " + keyring;
    }
}

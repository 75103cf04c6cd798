package io.garboard.encryption.aead;

import java.io.NotSerializableException;
import java.io.ObjectOutputStream;
import java.io.Serial;
import java.util.Arrays;
import javax.crypto.SecretKey;

/** A reusable key whose bytes can be wiped, unlike the copy in a {@code SecretKeySpec}. Confined to one thread. */
public final class WipeableKey implements SecretKey {

    @Serial
    private static final long serialVersionUID = 1;

    private final String algorithm;
    private final transient byte[] bytes;

    /** Creates an all-zero key. */
    public WipeableKey(String algorithm, int sizeBytes) {
        this.algorithm = algorithm;
        this.bytes = new byte[sizeBytes];
    }

    /** Returns the backing array, for the caller to fill. */
    public byte[] bytes() {
        return bytes;
    }

    public void wipe() {
        Arrays.fill(bytes, (byte) 0);
    }

    @Override
    public String getAlgorithm() {
        return algorithm;
    }

    @Override
    public String getFormat() {
        return "RAW";
    }

    @Override
    public byte[] getEncoded() {
        return bytes.clone();
    }

    @Override
    public String toString() {
        return "WipeableKey[" + algorithm + "]";
    }

    @Serial
    private void writeObject(ObjectOutputStream out) throws NotSerializableException {
        throw new NotSerializableException(WipeableKey.class.getName());
    }
}

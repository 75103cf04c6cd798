package io.garboard.encryption.local;

import io.garboard.encryption.aead.WipeableKey;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One version of the key in a key file. The reader of the file must wipe all its versions after use. */
record LocalKey(String id, Instant created, WipeableKey key) {

    static final int SIZE_BYTES = 32;

    /** Copies the key from {@code bytes}, and then wipes that array. */
    LocalKey(String id, Instant created, byte[] bytes) {
        this(id, created, new WipeableKey("AES", SIZE_BYTES));
        System.arraycopy(bytes, 0, key.bytes(), 0, SIZE_BYTES);
        Arrays.fill(bytes, (byte) 0);
    }

    /** Returns the key's backing array, not a copy. */
    byte[] bytes() {
        return key.bytes();
    }

    void wipe() {
        key.wipe();
    }

    @Override
    public String toString() {
        return "LocalKey[" + id + "]";
    }

    static @Nullable LocalKey find(List<LocalKey> keys, String id) {
        return keys.stream().filter(key -> key.id().equals(id)).findFirst().orElse(null);
    }
}

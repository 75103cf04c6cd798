package io.garboard.encryption.cipher;

import io.garboard.encryption.aead.WipeableKey;
import io.garboard.encryption.keyring.UnwrappedKeyring.Seed;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.Provider;
import java.util.Arrays;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * The JCA objects and key buffers that one thread reuses across values, since creating them costs more than using them.
 * The seed (the data key) stays in the Mac until {@link #dropSeed}. Keys derived for recent salts stay cached, as they
 * do inside any provider's cipher, until they are evicted or {@link #dropSeed} finds their seed wiped. Confined to one
 * thread.
 */
final class CipherWorkspace {

    private static final byte[] LABEL = "garboard value v1".getBytes(StandardCharsets.US_ASCII);
    private static final int KEY_BYTES = 32;
    private static final int TAG_BITS = EncryptedValue.TAG_BYTES * Byte.SIZE;
    private static final String MAC = "HmacSHA256";
    private static final String AES_GCM = "AES/GCM/NoPadding";

    /** The size of the derived-key cache. Salts differ by member and restart, so a range read may need several keys. */
    private static final int CACHED_KEYS = 16;

    /** The maximum size of an associated-data buffer that is kept for reuse. */
    private static final int AAD_KEPT_BYTES = 4096;

    private final Mac mac;
    private final @Nullable Provider provider;
    /** The cached derived keys, indexed by the low bits of the salt. */
    private final @Nullable SaltedKey[] keys = new SaltedKey[CACHED_KEYS];

    private final byte[] info = new byte[LABEL.length + EncryptedValue.SALT_BYTES + 1];
    private byte[] aad = new byte[256];

    /** The seed that {@link #mac} is currently keyed with, or null. */
    private @Nullable Seed seedInMac;

    /** Uses {@code provider}, or the JVM's preferred provider if it is null. */
    CipherWorkspace(@Nullable Provider provider) {
        this.provider = provider;
        try {
            this.mac = provider == null ? Mac.getInstance(MAC) : Mac.getInstance(MAC, provider);
            keys[0] = new SaltedKey(newCipher());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java's security provider lacks " + MAC + " or " + AES_GCM, e);
        }
        System.arraycopy(LABEL, 0, info, 0, LABEL.length);
        info[info.length - 1] = 1;
    }

    private Cipher newCipher() throws GeneralSecurityException {
        return provider == null ? Cipher.getInstance(AES_GCM) : Cipher.getInstance(AES_GCM, provider);
    }

    /** A key derived from a seed and a salt. It has its own cipher, so the key schedule is computed only once. */
    private static final class SaltedKey {
        private final Cipher cipher;
        private WipeableKey key = newKey();
        private final byte[] salt = new byte[EncryptedValue.SALT_BYTES];
        private @Nullable Seed seed;

        SaltedKey(Cipher cipher) {
            this.cipher = cipher;
        }

        @SuppressWarnings("ReferenceEquality") // each Seed instance has its own wiped state
        boolean isFor(Seed wanted, byte[] record, int saltOffset) {
            return seed == wanted
                    && !wanted.isWiped()
                    && Arrays.equals(salt, 0, salt.length, record, saltOffset, saltOffset + salt.length);
        }

        void drop() {
            seed = null;
            key.wipe();
            key = newKey();
        }

        /** Each derived key needs a new object, because some providers cache keys by object identity. */
        private static WipeableKey newKey() {
            return new WipeableKey("AES", KEY_BYTES);
        }
    }

    /**
     * Encrypts or decrypts one value with the key derived from its salt. Call {@link #dropSeed} after the last value.
     *
     * @param mode {@link Cipher#ENCRYPT_MODE} or {@link Cipher#DECRYPT_MODE}
     * @param record holds the header (with salt and nonce) at {@code recordOffset}
     * @return the bytes written to {@code target}, or -1 if the seed has been wiped
     * @throws AEADBadTagException when decrypting, if the value is not authentic
     */
    int transform(int mode, Seed seed, byte[] record, int recordOffset, Range key, Range source, Range target)
            throws AEADBadTagException {
        try {
            SaltedKey derived = keyOf(seed, record, recordOffset + EncryptedValue.SALT_OFFSET);
            if (derived == null) {
                return -1;
            }
            derived.cipher.init(
                    mode,
                    derived.key,
                    new GCMParameterSpec(
                            TAG_BITS, record, recordOffset + EncryptedValue.NONCE_OFFSET, EncryptedValue.NONCE_BYTES));
            updateAad(derived.cipher, record, recordOffset, key);
            return derived.cipher.doFinal(source.bytes, source.offset, source.length, target.bytes, target.offset);
        } catch (AEADBadTagException e) {
            throw e;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM failed: " + e.getClass().getName(), e);
        }
    }

    /** Returns the key for the salt, deriving it unless it is cached. Returns null if the seed has been wiped. */
    private @Nullable SaltedKey keyOf(Seed seed, byte[] record, int saltOffset) throws GeneralSecurityException {
        int slot = record[saltOffset + EncryptedValue.SALT_BYTES - 1] & (CACHED_KEYS - 1);
        SaltedKey known = keys[slot];
        if (known == null) {
            known = new SaltedKey(newCipher());
            keys[slot] = known;
        }
        if (known.isFor(seed, record, saltOffset)) {
            return known;
        }
        known.drop();
        if (!initMac(seed)) {
            return null;
        }
        System.arraycopy(record, saltOffset, known.salt, 0, known.salt.length);
        deriveKey(known);
        known.seed = seed;
        return known;
    }

    /** Passes the associated data (the header before the salt, then the etcd key) in one call, which is faster. */
    private void updateAad(Cipher cipher, byte[] record, int recordOffset, Range key) {
        int length = EncryptedValue.SALT_OFFSET + key.length;
        byte[] joined = aad;
        if (joined.length < length) {
            joined = new byte[length];
            aad = length <= AAD_KEPT_BYTES ? joined : aad;
        }
        System.arraycopy(record, recordOffset, joined, 0, EncryptedValue.SALT_OFFSET);
        System.arraycopy(key.bytes, key.offset, joined, EncryptedValue.SALT_OFFSET, key.length);
        cipher.updateAAD(joined, 0, length);
    }

    /** HKDF-Expand for one block: HMAC(seed, label | salt | 0x01). */
    private void deriveKey(SaltedKey target) throws GeneralSecurityException {
        System.arraycopy(target.salt, 0, info, LABEL.length, EncryptedValue.SALT_BYTES);
        mac.update(info);
        mac.doFinal(target.key.bytes(), 0);
    }

    /** Keys the Mac with the seed. Returns false if the seed has been wiped. */
    @SuppressWarnings("ReferenceEquality") // each Seed instance has its own wiped state
    private boolean initMac(Seed seed) throws GeneralSecurityException {
        if (seedInMac == seed && !seed.isWiped()) {
            return true;
        }
        dropSeed();
        WipeableKey seedKey = new WipeableKey(MAC, KEY_BYTES);
        try {
            if (!seed.copyTo(seedKey.bytes())) {
                return false;
            }
            seedInMac = seed;
            mac.init(seedKey);
            return true;
        } finally {
            seedKey.wipe();
        }
    }

    /** Clears the seed from the Mac, and wipes the cached keys whose seed has been wiped. */
    void dropSeed() {
        for (SaltedKey key : keys) {
            if (key != null && key.seed != null && key.seed.isWiped()) {
                key.drop();
            }
        }
        if (seedInMac == null) {
            return;
        }
        try {
            mac.init(new WipeableKey(MAC, KEY_BYTES));
            seedInMac = null;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("HMAC failed: " + e.getClass().getName(), e);
        }
    }

    static final class Range {
        final byte[] bytes;
        final int offset;
        final int length;

        Range(byte[] bytes, int offset, int length) {
            this.bytes = bytes;
            this.offset = offset;
            this.length = length;
        }
    }
}

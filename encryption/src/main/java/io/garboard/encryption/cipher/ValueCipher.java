package io.garboard.encryption.cipher;

import static io.garboard.encryption.cipher.ValueCipherException.Kind.KEY_UNAVAILABLE;
import static io.garboard.encryption.cipher.ValueCipherException.Kind.NOT_AUTHENTIC;
import static io.garboard.encryption.cipher.ValueCipherException.Kind.RETIRED_EPOCH;
import static io.garboard.encryption.cipher.ValueCipherException.Kind.WRONG_KEY;

import io.garboard.encryption.cipher.CipherWorkspace.Range;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.UnwrappedKeyring;
import io.garboard.encryption.keyring.UnwrappedKeyring.Seed;
import io.garboard.spi.encryption.KeyServiceException;
import java.nio.ByteBuffer;
import java.security.Provider;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts values under their etcd keys and decrypts them again; {@link EncryptedValue} has the layout.
 *
 * <p>Values get a new key often enough that no number of them wears one out ({@link SharedSalt}), and two equal values never
 * look equal. Every bit of the result is authenticated together with the keyring, the epoch and the etcd key. Nothing blocks: no key service
 * is called here. Used by any number of threads; each keeps a workspace of its own, so use few threads.
 *
 * <p>Neither method changes or keeps an array that is handed in, and source and target must not overlap.
 */
public final class ValueCipher {

    /** What comes before the ciphertext. */
    public static final int HEADER_BYTES = EncryptedValue.CIPHERTEXT_OFFSET;

    /** What comes after it. */
    public static final int TAG_BYTES = EncryptedValue.TAG_BYTES;

    /** How many bytes longer a value is when it is encrypted. */
    public static final int OVERHEAD_BYTES = HEADER_BYTES + TAG_BYTES;

    private final SecureRandom random;
    private final SharedSalt salt;
    private final DecryptedValueCache cache;
    private final ThreadLocal<CipherWorkspace> workspaces;

    /** A cipher of the security provider that Java prefers, without a cache. */
    public ValueCipher(SecureRandom random) {
        this(random, null, DecryptedValueCache.NONE);
    }

    /**
     * A cipher.
     *
     * @param provider for example one that is validated by FIPS 140; null for the one that Java prefers
     * @param cache of decrypted values
     */
    public ValueCipher(SecureRandom random, @Nullable Provider provider, DecryptedValueCache cache) {
        this.random = random;
        this.salt = new SharedSalt(random);
        this.cache = cache;
        this.workspaces = ThreadLocal.withInitial(() -> new CipherWorkspace(provider));
    }

    /**
     * Whether the value begins as an encrypted one does. Whoever stored it may have meant it to: see {@link #belongsTo}.
     */
    public static boolean isEncrypted(byte[] value) {
        return isEncrypted(value, 0, value.length);
    }

    /** As {@link #isEncrypted(byte[])}, for part of an array. */
    public static boolean isEncrypted(byte[] bytes, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        return EncryptedValue.hasMagic(bytes, offset, length);
    }

    /**
     * Whether the value begins as one that {@code keyring} encrypted. A client that wrote it in clear must have known the
     * keyring's id, so it wrote it after the keyring was made.
     */
    public static boolean belongsTo(Keyring.Id keyring, byte[] bytes, int offset, int length) {
        return isEncrypted(bytes, offset, length)
                && length >= OVERHEAD_BYTES
                && EncryptedValue.namesKeyring(bytes, offset, keyring);
    }

    /**
     * The epoch that an encrypted value names, not authenticated: for counting what is still on an old epoch.
     *
     * @throws IllegalArgumentException if it is not encrypted, or truncated
     */
    public static int epochOf(byte[] bytes, int offset, int length) {
        if (!isEncrypted(bytes, offset, length) || length < OVERHEAD_BYTES) {
            throw new IllegalArgumentException("not an encrypted value");
        }
        return EncryptedValue.epoch(bytes, offset);
    }

    /**
     * How every value begins that is encrypted with {@code epoch} of {@code keyring}, and no other: for whoever has to tell
     * them apart without knowing the format.
     */
    public static byte[] start(Keyring.Id keyring, Keyring.Epoch epoch) {
        byte[] start = new byte[EncryptedValue.SALT_OFFSET];
        EncryptedValue.writeStart(start, 0, keyring, epoch);
        return start;
    }

    /**
     * {@code value} encrypted with the active epoch, for {@code key}.
     *
     * @throws ValueCipherException KEY_UNAVAILABLE or WRONG_KEY if the active epoch is not unwrapped
     */
    public byte[] encrypt(UnwrappedKeyring keyring, byte[] key, byte[] value) throws ValueCipherException {
        byte[] target = new byte[Math.addExact(value.length, OVERHEAD_BYTES)];
        Keyring.Epoch epoch = keyring.keyring().active();
        Seed seed = seedOf(keyring, epoch);
        EncryptedValue.writeStart(target, 0, keyring.keyring().id(), epoch);
        salt.write(target, EncryptedValue.SALT_OFFSET);
        byte[] nonce = new byte[EncryptedValue.NONCE_BYTES];
        random.nextBytes(nonce);
        System.arraycopy(nonce, 0, target, EncryptedValue.NONCE_OFFSET, nonce.length);
        CipherWorkspace workspace = workspaces.get();
        try {
            int written = workspace.transform(
                    Cipher.ENCRYPT_MODE,
                    seed,
                    target,
                    0,
                    new Range(key, 0, key.length),
                    new Range(value, 0, value.length),
                    new Range(target, EncryptedValue.CIPHERTEXT_OFFSET, 0));
            checkSeedWasThere(written, epoch);
            return target;
        } catch (AEADBadTagException e) {
            throw new IllegalStateException("encryption does not check a tag", e);
        } finally {
            workspace.dropSeed();
        }
    }

    /** What {@link #encrypt(UnwrappedKeyring, byte[], byte[])} made a ciphertext of. */
    public byte[] decrypt(UnwrappedKeyring keyring, byte[] key, byte[] encrypted) throws ValueCipherException {
        byte[] target = new byte[Math.max(0, encrypted.length - OVERHEAD_BYTES)];
        try (Decryptor decryptor = decryptor()) {
            decryptor.decrypt(keyring, key, 0, key.length, encrypted, 0, encrypted.length, target, 0);
        }
        return target;
    }

    /** For parts of arrays and for many values, on the thread that calls this; the caller closes it. */
    public Decryptor decryptor() {
        return new Decryptor(workspaces.get(), cache);
    }

    /**
     * As {@link #decryptor}, for going through what is stored from end to end: it has nothing to do with the cache, so it
     * sees everything as it is stored, and does not push out what is read again and again.
     */
    public Decryptor uncachedDecryptor() {
        return new Decryptor(workspaces.get(), DecryptedValueCache.NONE);
    }

    /** The seed of an epoch that is unwrapped. */
    private static Seed seedOf(UnwrappedKeyring keyring, Keyring.Epoch epoch) throws ValueCipherException {
        Optional<Seed> seed = keyring.seed(epoch.number());
        if (seed.isPresent()) {
            return seed.get();
        }
        if (epoch.isRetired()) {
            throw new ValueCipherException(
                    RETIRED_EPOCH, epoch, "cannot be read: the epoch was retired at " + epoch.retired());
        }
        Optional<KeyServiceException> failure = keyring.failure(epoch.number());
        boolean wrongKey =
                failure.map(e -> e.kind() == KeyServiceException.Kind.WRONG_KEY).orElse(false);
        throw new ValueCipherException(
                wrongKey ? WRONG_KEY : KEY_UNAVAILABLE,
                epoch,
                "needs a key that is not unwrapped: "
                        + failure.map(Throwable::getMessage).orElse("the key service has not been contacted yet"));
    }

    /** {@code written} is what the workspace answered. */
    private static void checkSeedWasThere(int written, Keyring.Epoch epoch) throws ValueCipherException {
        if (written < 0) {
            throw new ValueCipherException(KEY_UNAVAILABLE, epoch, "needs a key that has just been wiped from memory");
        }
    }

    /**
     * Decrypts one value after the other without setting up for each of them what they have in common: an epoch's seed
     * stays where it is used until a value of another epoch comes or this is closed. A value that was decrypted before may
     * be taken from the cache, but only while its epoch's seed is there. Confined to the thread that made it, for as long
     * as one answer takes.
     */
    public static final class Decryptor implements AutoCloseable {

        private static final int PLAIN_BYTES_MIN = 2048;

        private final CipherWorkspace workspace;
        private final DecryptedValueCache cache;
        private final long[] guesses;
        private final EncryptedValue value = new EncryptedValue();
        private @Nullable EpochKey last;
        private byte[] plain = {};
        private int hits;
        private int misses;

        private Decryptor(CipherWorkspace workspace, DecryptedValueCache cache) {
            this.workspace = workspace;
            this.cache = cache;
            this.guesses = cache.guesses();
        }

        /**
         * Decrypts part of an array into another.
         *
         * @param target has room for {@code encryptedLength - OVERHEAD_BYTES} at {@code targetOffset}; holds nothing of the
         *     value if this fails
         * @return the bytes written
         * @throws ValueCipherException any kind
         */
        public int decrypt(
                UnwrappedKeyring keyring,
                byte[] key,
                int keyOffset,
                int keyLength,
                byte[] encrypted,
                int encryptedOffset,
                int encryptedLength,
                byte[] target,
                int targetOffset)
                throws ValueCipherException {
            EpochKey by = keyOf(keyring, encrypted, encryptedOffset, encryptedLength);
            Objects.checkFromIndexSize(targetOffset, encryptedLength - OVERHEAD_BYTES, target.length);
            value.set(key, keyOffset, keyLength, encrypted, encryptedOffset, encryptedLength);
            if (mayBeCached(by.seed) && cache.copy(value, target, targetOffset)) {
                hits++;
                return value.plainLength();
            }
            return decrypt(by, target, targetOffset);
        }

        /**
         * Decrypts part of an array to the position of {@code target}, which moves on.
         *
         * @param target has room for {@code encryptedLength - OVERHEAD_BYTES}; is as it was if this fails
         * @throws ValueCipherException any kind
         */
        public void decrypt(
                UnwrappedKeyring keyring,
                byte[] key,
                int keyOffset,
                int keyLength,
                byte[] encrypted,
                int encryptedOffset,
                int encryptedLength,
                ByteBuffer target)
                throws ValueCipherException {
            if (copyCached(keyring, key, keyOffset, keyLength, encrypted, encryptedOffset, encryptedLength, target)) {
                return;
            }
            EpochKey by = keyOf(keyring, encrypted, encryptedOffset, encryptedLength);
            if (plain.length < value.plainLength()) {
                plain = new byte[Math.max(PLAIN_BYTES_MIN, value.plainLength())];
            }
            target.put(plain, 0, decrypt(by, plain, 0));
        }

        /**
         * Copies the value in clear to the position of {@code target}, if it was kept when it was decrypted before. Looks
         * at nothing of {@code encrypted} but the value's first {@link ValueCipher#HEADER_BYTES} and last {@link
         * ValueCipher#TAG_BYTES}.
         *
         * @param target has room for {@code encryptedLength - OVERHEAD_BYTES}
         * @return whether it was; if not, {@code target} is as it was
         * @throws ValueCipherException any kind but NOT_AUTHENTIC
         */
        public boolean copyCached(
                UnwrappedKeyring keyring,
                byte[] key,
                int keyOffset,
                int keyLength,
                byte[] encrypted,
                int encryptedOffset,
                int encryptedLength,
                ByteBuffer target)
                throws ValueCipherException {
            EpochKey by = keyOf(keyring, encrypted, encryptedOffset, encryptedLength);
            value.set(key, keyOffset, keyLength, encrypted, encryptedOffset, encryptedLength);
            boolean found = mayBeCached(by.seed) && cache.copy(value, target, guesses);
            if (found) {
                hits++;
            }
            return found;
        }

        /** What the value is decrypted with; one that begins as the one before did has the same, which holds for most. */
        @SuppressWarnings("ReferenceEquality") // the very keyring, which does not change
        private EpochKey keyOf(UnwrappedKeyring keyring, byte[] encrypted, int offset, int length)
                throws ValueCipherException {
            EpochKey before = last;
            if (before != null
                    && before.keyring == keyring
                    && length >= OVERHEAD_BYTES
                    && EncryptedValue.beginsAs(before.start, encrypted, offset)) {
                return before;
            }
            Keyring.Epoch epoch = EncryptedValue.epochIn(keyring.keyring(), encrypted, offset, length);
            EpochKey found = new EpochKey(
                    keyring,
                    epoch,
                    seedOf(keyring, epoch),
                    Arrays.copyOfRange(encrypted, offset, offset + EncryptedValue.SALT_OFFSET));
            last = found;
            return found;
        }

        private boolean mayBeCached(Seed seed) {
            return !cache.isOff() && !seed.isWiped();
        }

        /** Has the cipher decrypt the value. */
        private int decrypt(EpochKey by, byte[] target, int targetOffset) throws ValueCipherException {
            try {
                int written = workspace.transform(
                        Cipher.DECRYPT_MODE,
                        by.seed,
                        value.bytes(),
                        value.offset(),
                        value.key(),
                        value.ciphertext(),
                        new Range(target, targetOffset, 0));
                checkSeedWasThere(written, by.epoch);
                if (!cache.isOff()) {
                    misses++;
                    cache.put(value, by.seed, target, targetOffset);
                }
                return written;
            } catch (AEADBadTagException e) {
                throw new ValueCipherException(
                        NOT_AUTHENTIC,
                        by.epoch,
                        "failed authentication: it was modified, or moved here from another key");
            }
        }

        /** Leaves no seed behind. On the thread that made it. */
        @Override
        public void close() {
            workspace.dropSeed();
            if (hits + misses > 0) {
                cache.count(hits, misses);
                hits = 0;
                misses = 0;
            }
        }

        /** What values that begin with {@code start} are decrypted with. */
        private static final class EpochKey {
            final UnwrappedKeyring keyring;
            final Keyring.Epoch epoch;
            final Seed seed;
            final byte[] start;

            EpochKey(UnwrappedKeyring keyring, Keyring.Epoch epoch, Seed seed, byte[] start) {
                this.keyring = keyring;
                this.epoch = epoch;
                this.seed = seed;
                this.start = start;
            }
        }
    }
}

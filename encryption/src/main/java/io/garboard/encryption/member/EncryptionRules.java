package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.core.error.EtcdError;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.service.ResponseCallback;
import io.garboard.encryption.cipher.ValueCipher;
import io.garboard.encryption.cipher.ValueCipher.Decryptor;
import io.garboard.encryption.cipher.ValueCipherException;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.UnwrappedKeyring;
import java.io.Serial;
import java.nio.ByteBuffer;
import java.util.OptionalInt;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides which values are secret, and encrypts and decrypts them, for one version of the replicated encryption state.
 * Values under a secret prefix must be encrypted, unless they predate encryption or are exempt as Kubernetes' own
 * ciphertext. Values under a former prefix may still be encrypted. Thread-safe. The rules are immutable, but the keys
 * that they use can be unwrapped or wiped at any time.
 */
final class EncryptionRules {

    /** The prefix of values that kube-apiserver has encrypted itself. */
    static final ByteString KUBERNETES_MARK = ByteString.copyFromUtf8("k8s:enc:");

    private final EncryptionState state;
    private final KeyPrefixes secret;
    private final KeyPrefixes former;
    private final KeyPrefixes awaited;
    private final boolean passKubernetes;
    private final UnwrappedKeyring.Source keys;
    private final Supplier<@Nullable Keyring> replicated;
    private final ValueCipher cipher;
    private final EncryptionMetrics metrics;

    /** Whether a ciphertext of another keyring is an error, even where plaintext is admitted. */
    private final boolean refusesOtherKeyrings;

    interface Source {

        /** Returns the rules for the state that this member has applied. Costs one volatile read. */
        EncryptionRules current();

        /** Runs {@code retry} on another thread, after a delay that grows with {@code attempt}. */
        void retryLater(int attempt, Runnable retry);

        /** Asks that the prefix of a Kubernetes Secret be encrypted. Later rules show the result. */
        default void adopt(ByteString prefix) {}
    }

    /** Thrown if a value cannot be encrypted or decrypted. The message goes to the client, and omits the value. */
    static final class UnusableValueException extends Exception {

        @Serial
        private static final long serialVersionUID = 1;

        private final EtcdError error;

        UnusableValueException(EtcdError error, String message) {
            super(message, null, false, false);
            this.error = error;
        }

        /** Returns the error for the client. Only KEYS_UNAVAILABLE may be transient. */
        EtcdError error() {
            return error;
        }

        void reportTo(ResponseCallback<?> callback) {
            callback.fail(error, String.valueOf(getMessage()));
        }
    }

    /**
     * Creates the rules for one encryption state.
     *
     * @param awaited prefixes that become secret once a keyring exists; puts under them cannot succeed until then
     * @param keys supplies the state's keyring once it is unwrapped
     * @param replicated supplies the latest keyring that this member has applied, which may be newer than the state
     */
    EncryptionRules(
            EncryptionState state,
            KeyPrefixes awaited,
            UnwrappedKeyring.Source keys,
            Supplier<@Nullable Keyring> replicated,
            ValueCipher cipher,
            EncryptionMetrics metrics) {
        this(state, awaited, keys, replicated, cipher, metrics, false);
    }

    private EncryptionRules(
            EncryptionState state,
            KeyPrefixes awaited,
            UnwrappedKeyring.Source keys,
            Supplier<@Nullable Keyring> replicated,
            ValueCipher cipher,
            EncryptionMetrics metrics,
            boolean refusesOtherKeyrings) {
        this.refusesOtherKeyrings = refusesOtherKeyrings;
        this.state = state;
        this.secret = KeyPrefixes.of(state.getSecretPrefixesList());
        this.former = KeyPrefixes.of(state.getFormerPrefixesList());
        this.awaited = awaited;
        this.passKubernetes = state.getRequiredValueStartsList().contains(KUBERNETES_MARK);
        this.keys = keys;
        this.replicated = replicated;
        this.cipher = cipher;
        this.metrics = metrics;
    }

    EncryptionState state() {
        return state;
    }

    /** Whether these rules and {@code other} interpret every stored value in the same way. */
    boolean readsAs(EncryptionRules other) {
        return this == other
                || (state.getSecretPrefixesList().equals(other.state.getSecretPrefixesList())
                        && state.getFormerPrefixesList().equals(other.state.getFormerPrefixesList())
                        && state.getRequiredValueStartsList().equals(other.state.getRequiredValueStartsList())
                        && state.getPlainUntilRevision() == other.state.getPlainUntilRevision());
    }

    /** Returns the rules for rows that were read at some time after {@code earlier}, and may be rewritten by now. */
    EncryptionRules since(EncryptionRules earlier) {
        if (readsAs(earlier)) {
            return this;
        }
        EncryptionState both = state.toBuilder()
                .addAllFormerPrefixes(earlier.state.getSecretPrefixesList())
                .addAllFormerPrefixes(earlier.state.getFormerPrefixesList())
                .setPlainUntilRevision(Math.max(state.getPlainUntilRevision(), earlier.state.getPlainUntilRevision()))
                .build();
        // The keyring may have been dropped and created anew meanwhile.
        return new EncryptionRules(both, awaited, keys, replicated, cipher, metrics, true);
    }

    /** Whether no prefix is encrypted, being decrypted, or waiting for the first keyring. */
    boolean isOff() {
        return secret.isEmpty() && former.isEmpty() && awaited.isEmpty();
    }

    /** Whether some prefix is encrypted, or waits for the first keyring. */
    boolean encrypts() {
        return !secret.isEmpty() || !awaited.isEmpty();
    }

    /** Whether the data keys are in memory, or may be shortly. */
    boolean expectsKeys() {
        return keys.keyring() != null || keys.isUnwrapping();
    }

    /** Whether a value written to this key must be encrypted, even if no keyring exists yet. */
    boolean isSecret(ByteString key) {
        return secret.match(key) || awaited.match(key);
    }

    boolean isSecret(KeyValueRow row) {
        return secret.match(row.bytes, row.keyStart, row.keyLength);
    }

    /** Whether the key's stored value may be encrypted. */
    boolean mayBeEncrypted(ByteString key) {
        return secret.match(key) || former.match(key);
    }

    /** Whether stored values of the range may be encrypted. */
    boolean mayBeEncrypted(ByteString key, ByteString rangeEnd) {
        return secret.intersect(key, rangeEnd) || former.intersect(key, rangeEnd);
    }

    private boolean mayBeEncrypted(KeyValueRow row) {
        return isSecret(row) || former.match(row.bytes, row.keyStart, row.keyLength);
    }

    boolean isReencrypting() {
        return state.hasReencryption() && !state.getReencryption().getComplete();
    }

    /** Whether the row's value is exempt from encryption because kube-apiserver has encrypted it itself. */
    boolean isExempt(KeyValueRow row) {
        return passKubernetes
                && row.valueLength >= KUBERNETES_MARK.size()
                && KUBERNETES_MARK.equals(ByteString.copyFrom(row.bytes, row.valueStart, KUBERNETES_MARK.size()));
    }

    /** Whether the row may be stored unencrypted: it predates encryption, or is exempt as Kubernetes' ciphertext. */
    private boolean mayBePlain(KeyValueRow row) {
        return row.modRevision() <= state.getPlainUntilRevision() || isExempt(row);
    }

    /** Returns the value to store in place of {@code value}, for a key that {@link #isSecret(ByteString) is secret}. */
    ByteString encrypt(ByteString key, ByteString value) throws UnusableValueException {
        if (passKubernetes && value.startsWith(KUBERNETES_MARK)) {
            return value;
        }
        UnwrappedKeyring keyring = secret.match(key) ? keys.keyring() : null;
        if (keyring == null) {
            throw missingKeys();
        }
        try {
            byte[] encrypted = cipher.encrypt(keyring, key.toByteArray(), value.toByteArray());
            metrics.encrypted();
            return UnsafeByteOperations.unsafeWrap(encrypted);
        } catch (ValueCipherException e) {
            metrics.failed(true, e.kind());
            throw unusable(e, null);
        }
    }

    /** Counts a value that cannot be encrypted for lack of keys, and returns its error. */
    UnusableValueException missingKeys() {
        metrics.keyMissing();
        // keys.reason() is empty if a keyring was created and unwrapped after these rules were built.
        String reason = keys.reason();
        return new UnusableValueException(
                EtcdError.KEYS_UNAVAILABLE,
                "garboard: the value cannot be encrypted: " + (reason.isEmpty() ? "there is no keyring yet" : reason));
    }

    /** Returns a decryptor for many rows, confined to the calling thread. The caller closes it. */
    Decryptor decryptor() {
        return cipher.decryptor();
    }

    /**
     * Returns the decrypted row, or null if it is not encrypted. Bypasses the plaintext cache, so that the result of a
     * scan depends only on the stored bytes.
     */
    byte @Nullable [] decryptStored(KeyValueRow row) throws UnusableValueException {
        try (Decryptor decryptor = cipher.uncachedDecryptor()) {
            return decrypt(row, decryptor);
        }
    }

    /** Returns the encoded row with its value decrypted, or null if the value is not encrypted. */
    byte @Nullable [] decrypt(KeyValueRow row, Decryptor decryptor) throws UnusableValueException {
        UnwrappedKeyring keyring = keyringOf(row);
        if (keyring == null) {
            return null;
        }
        int length = row.valueLength - ValueCipher.OVERHEAD_BYTES;
        byte[] plain = row.withRoomForValue(length);
        decrypt(row, keyring, decryptor, plain, row.roomAt(length));
        return plain;
    }

    /**
     * Returns the keyring that decrypts the row's value, or null for permitted plaintext. Throws for other plaintext,
     * or if no key is unwrapped. A non-null result guarantees the minimum length of a ciphertext.
     */
    @Nullable
    UnwrappedKeyring keyringOf(KeyValueRow row) throws UnusableValueException {
        if (!mayBeEncrypted(row)) {
            return null;
        }
        UnwrappedKeyring keyring = keys.keyring();
        if (keyring == null) {
            metrics.keyMissing();
            throw new UnusableValueException(
                    EtcdError.KEYS_UNAVAILABLE,
                    "garboard: the value of " + describe(row) + " cannot be decrypted: " + keys.reason());
        }
        if (!ValueCipher.belongsTo(keyring.keyring().id(), row.bytes, row.valueStart, row.valueLength)) {
            boolean isForeign =
                    refusesOtherKeyrings && ValueCipher.isEncrypted(row.bytes, row.valueStart, row.valueLength);
            if (!isForeign && (!isSecret(row) || mayBePlain(row))) {
                return null;
            }
            throw refusal(row, keyring);
        }
        return keyring;
    }

    /** Like {@link #keyringOf}, but returns null instead of throwing if the value is invalid or keys are missing. */
    @Nullable
    UnwrappedKeyring keyringIfEncrypted(KeyValueRow row) {
        UnwrappedKeyring keyring = keys.keyring();
        boolean encrypted = keyring != null
                && mayBeEncrypted(row)
                && ValueCipher.belongsTo(keyring.keyring().id(), row.bytes, row.valueStart, row.valueLength);
        return encrypted ? keyring : null;
    }

    /** Decrypts the row's value into {@code target}, which must be large enough. */
    private void decrypt(
            KeyValueRow row, UnwrappedKeyring keyring, Decryptor decryptor, byte[] target, int targetOffset)
            throws UnusableValueException {
        try {
            decryptor.decrypt(
                    keyring,
                    row.bytes,
                    row.keyStart,
                    row.keyLength,
                    row.bytes,
                    row.valueStart,
                    row.valueLength,
                    target,
                    targetOffset);
            metrics.decrypted(1);
        } catch (ValueCipherException e) {
            throw failed(e, row);
        }
    }

    /**
     * Decrypts the row's value into {@code target}, which must have enough bytes remaining. The caller reports the
     * number of rows with {@link #countDecrypted}: an atomic increment per row would wait for each row's memory writes.
     */
    void decrypt(KeyValueRow row, UnwrappedKeyring keyring, Decryptor decryptor, ByteBuffer target)
            throws UnusableValueException {
        try {
            decryptor.decrypt(
                    keyring,
                    row.bytes,
                    row.keyStart,
                    row.keyLength,
                    row.bytes,
                    row.valueStart,
                    row.valueLength,
                    target);
        } catch (ValueCipherException e) {
            throw failed(e, row);
        }
    }

    /**
     * Copies the row's plaintext from the cache into {@code target}, and returns false on a cache miss. Reads only the
     * header and the tag of the ciphertext.
     */
    boolean copyCached(KeyValueRow row, UnwrappedKeyring keyring, Decryptor decryptor, ByteBuffer target)
            throws UnusableValueException {
        try {
            return decryptor.copyCached(
                    keyring,
                    row.bytes,
                    row.keyStart,
                    row.keyLength,
                    row.bytes,
                    row.valueStart,
                    row.valueLength,
                    target);
        } catch (ValueCipherException e) {
            throw failed(e, row);
        }
    }

    void countDecrypted(long values) {
        metrics.decrypted(values);
    }

    private UnusableValueException failed(ValueCipherException failure, KeyValueRow row) {
        metrics.failed(false, failure.kind());
        return unusable(failure, row);
    }

    /** Returns the cipher's error for a value that should be a ciphertext of this keyring but is not. */
    private UnusableValueException refusal(KeyValueRow row, UnwrappedKeyring keyring) {
        byte[] scratch = new byte[row.valueLength];
        try (Decryptor decryptor = decryptor()) {
            decrypt(row, keyring, decryptor, scratch, 0);
        } catch (UnusableValueException e) {
            return e;
        }
        throw new IllegalStateException("a value that is not of this keyring was decrypted");
    }

    private UnusableValueException unusable(ValueCipherException failure, @Nullable KeyValueRow row) {
        boolean retriable = switch (failure.kind()) {
            // After WRONG_KEY the value is intact too: the key service may get the KEK back, or be throttled.
            case KEY_UNAVAILABLE, WRONG_KEY -> true;
            // An epoch is replicated before any value that uses it. So an epoch that is in the replicated
            // keyring is merely not unwrapped yet, and any other epoch never existed.
            case UNKNOWN_EPOCH -> isReplicated(failure.epoch());
            default -> false;
        };
        String which = row == null ? "" : " of " + describe(row);
        return new UnusableValueException(
                retriable ? EtcdError.KEYS_UNAVAILABLE : EtcdError.VALUE_UNREADABLE,
                "garboard: value" + which + ": " + failure.getMessage());
    }

    private boolean isReplicated(OptionalInt epoch) {
        Keyring keyring = replicated.get();
        return keyring != null
                && epoch.isPresent()
                && keyring.epoch(epoch.getAsInt()).isPresent();
    }

    /** Whether the failure is worth a retry, because the missing key may be unwrapped shortly. */
    boolean isTransient(UnusableValueException failure) {
        return failure.error() == EtcdError.KEYS_UNAVAILABLE && keys.isUnwrapping();
    }

    /** Names the row's key and revision for an error sent to the client. The result must not be logged. */
    private static String describe(KeyValueRow row) {
        return "key \"" + ByteString.copyFrom(row.key()).toStringUtf8() + "\" at revision " + row.modRevision();
    }
}

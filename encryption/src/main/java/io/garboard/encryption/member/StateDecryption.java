package io.garboard.encryption.member;

import io.garboard.core.command.EncryptionState;
import io.garboard.core.encryption.rules.KeyPrefixes;
import io.garboard.core.row.KeyValueRow;
import io.garboard.encryption.cipher.ValueCipher;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.KeyringEditor;
import io.garboard.encryption.keyring.UnwrappedKeyring;
import io.garboard.encryption.member.EncryptionRules.UnusableValueException;
import io.garboard.spi.encryption.KeyServiceException;
import java.io.IOException;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;

/** Decrypts the rows of saved data, such as a snapshot, given access to its key service. Confined to one thread. */
public final class StateDecryption {

    private final @Nullable EncryptionRules rules;
    private final KeyValueRow fields = new KeyValueRow();
    private long decrypted;

    private StateDecryption(@Nullable EncryptionRules rules) {
        this.rules = rules;
    }

    /**
     * Unwraps the keyring of a saved encryption state. Without a keyring, rows are returned unchanged.
     *
     * @param keys accesses the key service that wrapped the keyring
     * @throws IOException if the keyring cannot be parsed, or an epoch that values may need cannot be unwrapped
     */
    public static StateDecryption of(EncryptionState state, KeyringEditor keys) throws IOException {
        if (state.getKeyring().isEmpty()) {
            return new StateDecryption(null);
        }
        Keyring keyring = RestoredEncryption.parse(state);
        UnwrappedKeyring unwrapped =
                UnwrappedKeyring.unwrap(keyring, UnwrappedKeyring.stillWrapped(keyring), keys::unwrap);
        for (Keyring.Epoch epoch : keyring.inUse()) {
            KeyServiceException failure = unwrapped.failure(epoch.number()).orElse(null);
            // No value needs an epoch that still waits for its activation.
            if (failure != null && epoch.number() <= keyring.activeEpoch()) {
                throw new IOException(
                        "epoch " + epoch.number() + " of the keyring cannot be unwrapped, it needs key " + epoch.keyId()
                                + " of key service '" + epoch.provider() + "': " + failure.getMessage(),
                        failure);
            }
        }
        return new StateDecryption(new EncryptionRules(
                state,
                KeyPrefixes.NONE,
                new FixedKeys(unwrapped, ""),
                () -> keyring,
                new ValueCipher(new SecureRandom()),
                new EncryptionMetrics()));
    }

    /**
     * Returns a row of the {@code key} table with its value decrypted.
     *
     * @throws IOException if the value is corrupt
     */
    public byte[] decrypt(byte[] row) throws IOException {
        if (rules == null) {
            return row;
        }
        fields.read(row, 0, row.length);
        try {
            byte[] plain = rules.decryptStored(fields);
            decrypted += plain == null ? 0 : 1;
            return plain == null ? row : plain;
        } catch (UnusableValueException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Returns how many calls of {@link #decrypt} have decrypted a value. */
    public long decrypted() {
        return decrypted;
    }
}

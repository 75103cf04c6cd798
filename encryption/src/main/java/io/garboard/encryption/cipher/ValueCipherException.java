package io.garboard.encryption.cipher;

import io.garboard.encryption.keyring.Keyring;
import java.io.Serial;
import java.util.OptionalInt;

/**
 * Thrown if a value cannot be encrypted or decrypted. The message gives the reason, and the epoch and key ID if known.
 * It never contains the value or the etcd key; the code that responds to the client adds the requested key.
 */
public final class ValueCipherException extends Exception {

    public enum Kind {
        /** The data key is not in memory, for example because the key service is unreachable. Retriable. */
        KEY_UNAVAILABLE,
        /** The key service cannot unwrap the value's data key, usually because it lacks the key that wrapped it. */
        WRONG_KEY,
        /** The value does not start with the magic number of encrypted values. */
        NOT_ENCRYPTED,
        /** The value starts with the magic number, but is too short for a header and a tag. */
        TRUNCATED,
        /** The value has a format version that this release does not know. */
        UNKNOWN_VERSION,
        /** The value's header names a different algorithm than its data key uses. */
        UNKNOWN_ALGORITHM,
        /** The value was encrypted with another keyring, that of another cluster. */
        FOREIGN_KEYRING,
        /** The keyring has no data key with the epoch number in the value's header. */
        UNKNOWN_EPOCH,
        /** The value's data key was retired, which destroyed it. */
        RETIRED_EPOCH,
        /** Authentication failed: the value was modified, truncated, or moved from another etcd key. */
        NOT_AUTHENTIC
    }

    @Serial
    private static final long serialVersionUID = 1;

    private final Kind kind;
    private final int epoch;

    ValueCipherException(Kind kind, int epoch, String message) {
        super(message);
        this.kind = kind;
        this.epoch = epoch;
    }

    /** Creates an exception whose message is "the value of epoch N (...)", followed by {@code problem}. */
    ValueCipherException(Kind kind, Keyring.Epoch epoch, String problem) {
        this(
                kind,
                epoch.number(),
                "the value of epoch " + epoch.number() + " (key service '" + epoch.provider() + "', key "
                        + epoch.keyId() + ") " + problem);
    }

    public Kind kind() {
        return kind;
    }

    /** Returns the epoch of the value's data key, if it is known. */
    public OptionalInt epoch() {
        return epoch == 0 ? OptionalInt.empty() : OptionalInt.of(epoch);
    }
}

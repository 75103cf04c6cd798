package io.garboard.etcdproxy.encryption;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionChange;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.Reencryption;
import io.garboard.core.encryption.rules.StateChanges;
import java.util.HashSet;
import java.util.Set;

/** Adapts the encryption {@link StateChanges} to proxies, which cannot rewrite the upstream's history. */
final class SharedStateChanges {

    private SharedStateChanges() {}

    /**
     * If the change adds encrypted prefixes, returns a change that only announces them. It lists them as former
     * prefixes, so that proxies expect ciphertext there. Encryption starts once all proxies have seen that.
     */
    static EncryptionChange announcing(EncryptionState old, EncryptionChange change) {
        Set<ByteString> known = new HashSet<>(old.getSecretPrefixesList());
        known.addAll(old.getFormerPrefixesList());
        if (known.containsAll(change.getSecretPrefixesList())) {
            return change;
        }
        known.addAll(change.getSecretPrefixesList());
        known.removeAll(old.getSecretPrefixesList());
        return change.toBuilder()
                .clearSecretPrefixes()
                .addAllSecretPrefixes(old.getSecretPrefixesList())
                .clearFormerPrefixes()
                .addAllFormerPrefixes(known)
                .setStartReencryption(false)
                .build();
    }

    /** Returns the state with a new re-encryption of all values started. */
    static EncryptionState reencrypting(EncryptionState state, long revision) {
        return state.toBuilder()
                .setReencryption(Reencryption.newBuilder()
                        .setNumber(state.getReencryption().getNumber() + 1)
                        .setEndRevision(revision))
                .build();
    }

    /** Returns the state with plaintext accepted at any revision, because a proxy cannot rewrite old revisions. */
    static EncryptionState allowingPlaintext(EncryptionState next) {
        return next.getSecretPrefixesCount() == 0
                ? next
                : next.toBuilder().setPlainUntilRevision(Long.MAX_VALUE).build();
    }

    /** Returns {@code next} with the keyring and former prefixes of {@code old}, which old revisions still need. */
    static EncryptionState keepingKeys(EncryptionState old, EncryptionState next) {
        return next.toBuilder()
                .setKeyring(old.getKeyring())
                .clearFormerPrefixes()
                .addAllFormerPrefixes(old.getFormerPrefixesList())
                .clearForbiddenValueStarts()
                .addAllForbiddenValueStarts(old.getForbiddenValueStartsList())
                .build();
    }

    /** Whether there are formerly encrypted prefixes whose current values have all been decrypted. */
    static boolean onlyHistoryNeedsFormerPrefixes(EncryptionState state) {
        return state.getReencryption().getComplete()
                && state.getReencryption().getUnreadable() == 0
                && state.getFormerPrefixesCount() > 0;
    }

    /** Drops the former prefixes, and the keyring if no prefix is encrypted any more. */
    static EncryptionState droppingFormerPrefixes(EncryptionState state) {
        EncryptionState.Builder next = state.toBuilder()
                .setVersion(state.getVersion() + 1)
                .clearFormerPrefixes()
                .clearForbiddenValueStarts();
        return state.getSecretPrefixesCount() == 0 ? next.clearKeyring().build() : next.build();
    }
}

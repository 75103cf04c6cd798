package io.garboard.etcdproxy.encryption;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionChange;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.Reencryption;
import io.garboard.core.encryption.rules.StateChanges;
import java.util.HashSet;
import java.util.Set;

/** The transitions that differ from a member's {@link StateChanges}, because etcd's history cannot be rewritten. */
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

    /** Starts a new re-encryption of all values. */
    static EncryptionState reencrypting(EncryptionState state, long revision) {
        return state.toBuilder()
                .setReencryption(Reencryption.newBuilder()
                        .setNumber(state.getReencryption().getNumber() + 1)
                        .setEndRevision(revision))
                .build();
    }

    /** Accepts plaintext at any revision, because old revisions are never rewritten. */
    static EncryptionState allowingPlaintext(EncryptionState next) {
        return next.getSecretPrefixesCount() == 0
                ? next
                : next.toBuilder().setPlainUntilRevision(Long.MAX_VALUE).build();
    }

    /** Keeps the old keyring and former prefixes, which old revisions need until {@link #droppingFormerPrefixes}. */
    static EncryptionState keepingKeys(EncryptionState old, EncryptionState next) {
        return next.toBuilder()
                .setKeyring(old.getKeyring())
                .clearFormerPrefixes()
                .addAllFormerPrefixes(old.getFormerPrefixesList())
                .clearForbiddenValueStarts()
                .addAllForbiddenValueStarts(old.getForbiddenValueStartsList())
                .build();
    }

    /** Whether re-encryption is complete, so that only old revisions need the former prefixes. */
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

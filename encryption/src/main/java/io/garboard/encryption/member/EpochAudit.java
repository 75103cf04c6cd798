package io.garboard.encryption.member;

import com.google.protobuf.ByteString;
import io.garboard.core.command.RewrittenRow;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import io.garboard.core.service.EncryptionService;
import io.garboard.encryption.cipher.ValueCipher;
import io.garboard.encryption.cipher.ValueCipherException;
import io.garboard.encryption.keyring.UnwrappedKeyring;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Checks the stored rows before a data key is destroyed. The recorded progress of re-encryption is no proof: in a data
 * directory that an older release restored, it can be ahead of the rows. Confined to one thread.
 */
final class EpochAudit {
    private static final int ROWS_PER_VIEW = 2_000;

    /** The result of an audit. The constants are in ascending order of severity. */
    enum Finding {
        UNUSED,
        /** Some rows need the data key, and another re-encryption would rewrite them. */
        NEEDS_REENCRYPTION,
        /** Rows outside the current and former encrypted prefixes need the data key. Re-encryption skips those. */
        OUTSIDE_PREFIXES
    }

    private final EncryptionService core;
    private final ValueCipher cipher;
    private final KeyValueRow row = new KeyValueRow();

    EpochAudit(EncryptionService core, ValueCipher cipher) {
        this.core = core;
        this.cipher = cipher;
    }

    /**
     * Looks for rows that need an epoch up to {@code lastEpoch}. Skips the rows that {@code pending} replaces, and
     * those after the re-encryption's end revision.
     */
    Finding run(EncryptionRules rules, UnwrappedKeyring keyring, int lastEpoch, List<RewrittenRow> pending)
            throws IOException, InterruptedException {
        Set<ByteString> replaced =
                pending.stream().map(RewrittenRow::getRevisionKey).collect(Collectors.toSet());
        Set<Finding> found = EnumSet.of(Finding.UNUSED);
        long end = rules.state().getReencryption().getEndRevision();
        byte[] cursor = {};
        while (!isBeyond(cursor, end)) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            cursor = core.scan(cursor, end, ROWS_PER_VIEW, (rowKey, bytes) -> {
                row.read(bytes, 0, bytes.length);
                if (needs(keyring, lastEpoch) && !replaced.contains(ByteString.copyFrom(rowKey))) {
                    found.add(
                            rules.mayBeEncrypted(ByteString.copyFrom(row.key()))
                                    ? Finding.NEEDS_REENCRYPTION
                                    : Finding.OUTSIDE_PREFIXES);
                }
                return true;
            });
        }
        return Collections.max(found);
    }

    static boolean isBeyond(byte[] cursor, long endRevision) {
        return cursor.length >= Long.BYTES && Revision.mainOf(cursor) > endRevision;
    }

    private boolean needs(UnwrappedKeyring keyring, int lastEpoch) {
        if (!ValueCipher.belongsTo(keyring.keyring().id(), row.bytes, row.valueStart, row.valueLength)) {
            return false;
        }
        int epoch = ValueCipher.epochOf(row.bytes, row.valueStart, row.valueLength);
        if (epoch > lastEpoch) {
            return false;
        }
        try {
            // A client can store bytes that only look like ciphertext. Those must not keep a key alive.

            Arrays.fill(cipher.decrypt(keyring, row.key(), row.value()), (byte) 0);
            return true;
        } catch (ValueCipherException e) {
            return e.kind() == ValueCipherException.Kind.KEY_UNAVAILABLE
                    || e.kind() == ValueCipherException.Kind.WRONG_KEY;
        }
    }
}

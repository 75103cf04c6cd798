package io.garboard.encryption.member;

import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.Reencryption;
import io.garboard.core.row.Revision;
import io.garboard.encryption.cipher.ValueCipherException;
import java.util.concurrent.atomic.LongAdder;

/** Counts value encryptions, decryptions and their failures. Thread-safe; read at every metrics scrape. */
public final class EncryptionMetrics {

    private final LongAdder encrypted = new LongAdder();
    private final LongAdder decrypted = new LongAdder();
    private final LongAdder encryptionFailures = new LongAdder();
    private final LongAdder decryptionFailures = new LongAdder();
    private final LongAdder keysMissing = new LongAdder();

    EncryptionMetrics() {}

    void encrypted() {
        encrypted.increment();
    }

    void decrypted(long values) {
        decrypted.add(values);
    }

    void keyMissing() {
        keysMissing.increment();
    }

    void failed(boolean encrypting, ValueCipherException.Kind kind) {
        if (kind == ValueCipherException.Kind.KEY_UNAVAILABLE) {
            keyMissing();
        } else {
            (encrypting ? encryptionFailures : decryptionFailures).increment();
        }
    }

    public long encryptions() {
        return encrypted.sum();
    }

    public long decryptions() {
        return decrypted.sum();
    }

    public long encryptionFailures() {
        return encryptionFailures.sum();
    }

    public long decryptionFailures() {
        return decryptionFailures.sum();
    }

    /** Returns how many encryptions and decryptions failed because a data key was unavailable. */
    public long keysMissing() {
        return keysMissing.sum();
    }

    /** Returns how many revisions the running re-encryption has yet to scan, or 0 if none is running. */
    public static long revisionsLeft(EncryptionState state) {
        Reencryption reencryption = state.getReencryption();
        return !state.hasReencryption() || reencryption.getComplete()
                ? 0
                : Math.max(0, reencryption.getEndRevision() - reachedRevision(reencryption));
    }

    /** Returns the last revision that a re-encryption has scanned completely. */
    static long reachedRevision(Reencryption reencryption) {
        byte[] cursor = reencryption.getCursor().toByteArray();
        return cursor.length < Long.BYTES ? 0 : Revision.mainOf(cursor) - 1;
    }
}

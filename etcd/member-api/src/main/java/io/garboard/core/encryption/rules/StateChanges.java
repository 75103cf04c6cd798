package io.garboard.core.encryption.rules;

import com.google.protobuf.ByteString;
import io.garboard.core.command.EncryptionChange;
import io.garboard.core.command.EncryptionState;
import io.garboard.core.command.Reencryption;
import io.garboard.core.command.RewriteRows;
import io.garboard.core.row.Revision;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Pure functions that compute the next replicated encryption state. */
public final class StateChanges {

    private StateChanges() {}

    /**
     * Returns the state after a change, or null if the change was based on another version than {@code old}.
     *
     * @param revision the store's revision when the change is applied
     */
    public static @Nullable EncryptionState apply(EncryptionState old, EncryptionChange change, long revision) {
        if (change.getExpectedVersion() != old.getVersion()) {
            return null;
        }
        EncryptionState.Builder next = old.toBuilder()
                .setVersion(old.getVersion() + 1)
                .setKeyring(change.getKeyring())
                .clearSecretPrefixes()
                .addAllSecretPrefixes(change.getSecretPrefixesList())
                .clearFormerPrefixes()
                .addAllFormerPrefixes(change.getFormerPrefixesList())
                .clearRequiredValueStarts()
                .addAllRequiredValueStarts(change.getRequiredValueStartsList())
                .clearForbiddenValueStarts()
                .addAllForbiddenValueStarts(change.getForbiddenValueStartsList());
        if (change.getAdmitPlain()) {
            next.setPlainUntilRevision(revision);
        }
        if (change.getStartReencryption()) {
            next.setReencryption(Reencryption.newBuilder()
                    .setNumber(old.getReencryption().getNumber() + 1)
                    .setEndRevision(revision));
        }
        return next.build();
    }

    /**
     * Returns the prefixes that a configuration asks for. A prefix stays encrypted when it leaves the configuration: only
     * an empty one, which stands for {@code decrypt: true}, asks for less than the state has.
     */
    public static Set<ByteString> wantedPrefixes(EncryptionState state, Collection<ByteString> configured) {
        Set<ByteString> wanted = new LinkedHashSet<>(configured.isEmpty() ? List.of() : state.getSecretPrefixesList());
        KeyPrefixes covered = KeyPrefixes.of(List.copyOf(wanted));
        configured.stream().filter(prefix -> !covered.match(prefix)).forEach(wanted::add);
        return wanted;
    }

    /** Whether {@code step} is the next step of the running re-encryption. */
    public static boolean isNext(EncryptionState state, RewriteRows step) {
        Reencryption present = state.getReencryption();
        return step.getReencryption() == present.getNumber()
                && !present.getComplete()
                && step.getFromCursor().equals(present.getCursor());
    }

    /**
     * Returns the state after the {@link #isNext next} re-encryption step.
     *
     * @param rewritten how many of the step's rows were unchanged since the scan, and so were replaced
     * @param index the step's log index (a revision in the proxy), recorded if the step completes the re-encryption
     */
    public static EncryptionState apply(EncryptionState old, RewriteRows step, long rewritten, long index) {
        Reencryption present = old.getReencryption();
        Reencryption.Builder next = present.toBuilder()
                .setCursor(step.getToCursor())
                .setRewritten(present.getRewritten() + rewritten)
                .setUnreadable(present.getUnreadable() + step.getUnreadable());
        EncryptionState.Builder changed = old.toBuilder();
        byte[] end = Revision.key(present.getEndRevision() + 1, 0);
        if (Arrays.compareUnsigned(step.getToCursor().toByteArray(), end) >= 0) {
            next.setComplete(true).setCompleteIndex(index);
            complete(changed, next.getUnreadable());
        }
        return changed.setReencryption(next).build();
    }

    /**
     * Finishes a re-encryption. If some values could not be decrypted, the former prefixes and the keyring stay, so
     * that reading those values fails instead of returning ciphertext.
     */
    private static void complete(EncryptionState.Builder changed, long unreadable) {
        changed.setVersion(changed.getVersion() + 1).clearPlainUntilRevision();
        if (unreadable == 0) {
            changed.clearFormerPrefixes().clearForbiddenValueStarts();
        }
        if (unreadable == 0 && changed.getSecretPrefixesCount() == 0) {
            changed.clearKeyring();
        }
    }
}

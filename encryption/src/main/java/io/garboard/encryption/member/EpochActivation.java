package io.garboard.encryption.member;

import io.garboard.core.service.EncryptionService;
import io.garboard.encryption.keyring.Keyring;
import io.garboard.encryption.keyring.KeyringEditor;
import io.garboard.encryption.member.KeyringAdminService.KeyringChangeException;
import io.garboard.spi.encryption.KeyServiceException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a new epoch may become active. That the members have unwrapped it is not enough: its KEK may have been
 * taken back while it waited. So they unwrap it once more. Confined to the controller's thread.
 */
final class EpochActivation {

    /** The pause after a failed proposal, each of which calls every member's key service. */
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final EncryptionService core;
    private final KeyringEditor editor;
    private final PeerEncryptionPoll peers;
    private final EncryptionClock clock;
    private @Nullable KeyringProposal proposal;
    private long notBeforeNanos;

    EpochActivation(EncryptionService core, KeyringEditor editor, PeerEncryptionPoll peers, EncryptionClock clock) {
        this.core = core;
        this.editor = editor;
        this.peers = peers;
        this.clock = clock;
        this.notBeforeNanos = clock.nanoTime();
    }

    /** Whether the keyring's newest epoch may become active now. Polls the members, and may call the key service. */
    boolean isDue(Keyring keyring) throws KeyServiceException, KeyringChangeException, InterruptedException {
        KeyringProposal running = proposal;
        proposal = null;
        if (clock.nanoTime() - notBeforeNanos < 0 || !peers.mayActivate(keyring, peers.ask())) {
            return false;
        }
        int epoch = keyring.newest().number();
        Keyring newest = new Keyring(keyring.id(), keyring.generation(), epoch, List.of(keyring.newest()));
        if (running == null || !running.isFor(newest)) {
            running = new KeyringProposal(
                    core, newest, member -> member.getUnwrappedEpochsList().contains(epoch), Duration.ZERO, clock);
        }
        try {
            if (!running.isProven()) {
                proposal = running;
                return false;
            }
            editor.verify(newest);
            return true;
        } catch (KeyServiceException | KeyringChangeException e) {
            notBeforeNanos = clock.nanoTime() + RETRY_NANOS;
            throw e;
        }
    }
}

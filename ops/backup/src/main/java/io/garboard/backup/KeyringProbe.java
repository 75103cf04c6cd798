package io.garboard.backup;

import io.garboard.core.command.EncryptionState;
import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the Secrets of the newest restorable state can be decrypted. The members' own check covers only the
 * present keyring, which may have been rewrapped since that state was saved. Confined to one thread.
 */
final class KeyringProbe {

    private static final Logger LOG = LoggerFactory.getLogger(KeyringProbe.class);

    private final BackupStore store;
    private final TestRestore.Restorer restorer;

    /** The file that {@link #encryption} is from. In an idle cluster that is a full backup, which is read only once. */
    private @Nullable BackupFile read;

    private EncryptionState encryption = EncryptionState.getDefaultInstance();

    KeyringProbe(BackupStore store, TestRestore.Restorer restorer) {
        this.store = store;
        this.restorer = restorer;
    }

    /** Tries the keyring in {@code end}, with which a restore would end, and records the result in {@code saved}. */
    void check(SavedChain saved, BackupFile end) throws IOException {
        if (end.keys().epoch() == 0) {
            saved.setLocked(false);
            return;
        }
        if (!end.equals(read)) {
            encryption = Evidence.read(store, end, stored -> {
                try (InputStream in = BackupDownload.decompressing(stored)) {
                    return restorer.encryptionOf(in);
                }
            });
            read = end;
        }
        try {
            restorer.unwrap(encryption.toByteString());
            saved.setLocked(false);
        } catch (MissingKeyException e) {
            if (!saved.isLocked()) {
                LOG.error("backup: the Secrets of the newest backup cannot be restored: {}", e.getMessage());
            }
            saved.setLocked(true);
        } catch (OutageException e) {
            // The member reports its key service, and the backups go on without it.
            LOG.debug("backup: cannot try the keyring: {}", e.getMessage());
        }
    }
}

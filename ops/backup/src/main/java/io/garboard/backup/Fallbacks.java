package io.garboard.backup;

import io.garboard.spi.backup.ArchivedFileException;
import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a full backup that {@link Retention} relies on, before the backups that could replace it are deleted. A passed
 * self-test would not do: most full backups have none, and a file can be damaged later. Not thread-safe.
 */
final class Fallbacks implements Retention.Reliance {

    private static final Logger LOG = LoggerFactory.getLogger(Fallbacks.class);

    /** After this many failed downloads no more are tried, since each may take until its timeout. */
    private static final int OUTAGES_MAX = 3;

    /** The most unchecked backups to keep for one purpose, so that a store that allows no downloads stays bounded. */
    private static final int UNKNOWN_MAX = 3;

    private enum State {
        INTACT,
        LOST,
        UNKNOWN
    }

    private final Function<BackupFile, BackupStore> stores;
    private final Map<BackupFile, State> states = new HashMap<>();
    private int outages;

    Fallbacks(BackupStore store) {
        this(file -> store);
    }

    /** @param stores gives the store that has a file */
    Fallbacks(Function<BackupFile, BackupStore> stores) {
        this.stores = stores;
    }

    /** Returns the first intact candidate, and a few before it that an outage keeps from being read. */
    @Override
    public List<BackupFile> choose(List<BackupFile> candidates) {
        List<BackupFile> needed = new ArrayList<>();
        for (BackupFile candidate : candidates) {
            State state = states.computeIfAbsent(candidate, this::read);
            if (state != State.LOST) {
                needed.add(candidate);
            }
            if (state == State.INTACT || needed.size() == UNKNOWN_MAX) {
                break;
            }
        }
        return needed;
    }

    private State read(BackupFile full) {
        if (outages >= OUTAGES_MAX) {
            return State.UNKNOWN;
        }
        BackupStore store = stores.apply(full);
        if (store instanceof EncryptedStore encrypted) {
            encrypted.forgetReadingKey();
        }
        try {
            // Reading to the end checks gzip's CRC, and the authentication tags of an encrypted file.
            return Evidence.read(store, full, stored -> {
                try (InputStream in = BackupDownload.decompressing(stored)) {
                    in.transferTo(OutputStream.nullOutputStream());
                    return State.INTACT;
                }
            });
        } catch (IOException e) {
            if (e.getCause() instanceof ArchivedFileException) {
                // It cannot be checked at any later time either.
                return State.INTACT;
            }
            LOG.warn(
                    "backup: retention keeps another full backup for the same time, if there is one: {}",
                    e.getMessage());
            if (e instanceof UnreadableBackupException) {
                return State.LOST;
            }
            outages++;
            return State.UNKNOWN;
        }
    }
}

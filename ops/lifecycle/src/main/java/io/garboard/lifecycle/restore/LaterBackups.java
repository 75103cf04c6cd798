package io.garboard.lifecycle.restore;

import io.garboard.backup.BackupFile;
import io.garboard.backup.BackupHistory;
import io.garboard.config.ErrorText;
import io.garboard.core.peer.wire.StoredBackups;
import io.garboard.lifecycle.startup.StartEnvironment;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** Finds how far the backups continue the data of a member without a quorum, which asks every few seconds. One thread at a time. */
final class LaterBackups {

    /** A listing can take dozens of requests. */
    private static final long RELIST_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** For so long a slow store holds back the advice. */
    private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final Callable<Optional<BackupHistory>> listing;
    private final StartEnvironment environment;
    private final long waitMillis;
    private StoreRequest<Optional<BackupHistory>> request;
    private StoredBackups known = StoredBackups.getDefaultInstance();
    private long revision = -1;
    private long beganNanos;
    private long askedNanos;
    private long listedNanos;

    LaterBackups(Callable<Optional<BackupHistory>> listing, StartEnvironment environment, long waitMillis) {
        this.listing = listing;
        this.environment = environment;
        this.waitMillis = waitMillis;
        this.request = new StoreRequest<>(environment.background());
    }

    StoredBackups get(long ownRevision) {
        long now = environment.nanoClock().getAsLong();
        if (ownRevision != revision || now - askedNanos >= RELIST_NANOS) {
            // A listing from an earlier outage says nothing about this one.
            request = new StoreRequest<>(environment.background());
            known = StoredBackups.getDefaultInstance();
            revision = ownRevision;
            beganNanos = now;
        }
        askedNanos = now;
        if (!known.getListed() || now - listedNanos >= RELIST_NANOS) {
            list(now);
        }
        return known;
    }

    private void list(long now) {
        try {
            StoredBackups.Builder found = StoredBackups.newBuilder().setListed(true);
            request.get(listing, waitMillis).ifPresent(head -> found.setTimeline(head.timeline())
                    .setRevision(head.newestChain().stream()
                            .mapToLong(BackupFile::revision)
                            .max()
                            .orElse(0)));
            known = found.build();
            listedNanos = now;
        } catch (IOException e) {
            if (!known.getListed() && (!request.isPending() || now - beganNanos >= PATIENCE_NANOS)) {
                known = StoredBackups.newBuilder().setError(ErrorText.of(e)).build();
            }
        }
    }
}

package io.garboard.backup;

import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds out whether this member's store shows what another member has saved. One thread steps, and any asks. */
final class SharingCheck {

    private static final Logger LOG = LoggerFactory.getLogger(SharingCheck.class);

    private static final Duration RETRY = Duration.ofMinutes(1);

    private final BackupStore store;
    private final InstantSource clock;
    private final Interval interval = new Interval();

    private volatile String reported = "";
    private volatile String missing = "";
    private String checked = "";

    SharingCheck(BackupStore store, InstantSource clock) {
        this.store = store;
        this.clock = clock;
    }

    /** The writer's newest full backup; empty if none is known. */
    void expect(String name) {
        reported = name;
    }

    /** The reported file that the store lacks; empty if there is none. */
    String missing() {
        return missing;
    }

    /** Once for each full backup, and again while it is missing: NFS shows new files late. */
    void step() {
        String name = reported;
        if (name.isEmpty() || (name.equals(checked) && missing.isEmpty()) || !isDue(name)) {
            return;
        }
        interval.begin(clock.instant());
        try {
            missing = StoreListing.size(store, name).isPresent() ? "" : name;
            checked = name;
        } catch (IOException e) {
            // The writer reports an outage.
            LOG.debug("backup: cannot look for the writer's full backup: {}", e.toString());
            checked = "";
        }
    }

    private boolean isDue(String name) {
        return (!name.equals(checked) && !checked.isEmpty()) || interval.isOver(RETRY, clock.instant());
    }
}

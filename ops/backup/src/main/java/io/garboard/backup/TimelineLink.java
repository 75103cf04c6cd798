package io.garboard.backup;

import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Says that a timeline descends from another. An empty file in the store.
 *
 * @param time when it was written
 * @param continues whether both are of one log, so that their files form chains. If not, the child replaces the parent,
 *     as after a restore
 * @param index the parent's files up to here are ancestors; later ones belong to a cluster that went its own way
 */
public record TimelineLink(Instant time, String child, boolean continues, String parent, long index) {
    private static final String ID = "(" + BackupFile.TIMELINE_FORM + "|" + BackupFile.HISTORY_FORM + ")";
    private static final Pattern NAME = Pattern.compile(
            "(" + BackupFile.TIME_FORM + ")_tl-" + ID + "_(continues|replaces)-" + ID + "_i(\\d{1,18})");

    public TimelineLink {
        time = time.truncatedTo(ChronoUnit.SECONDS);
    }

    /** Declares that the history of {@code child} takes the place of {@code old}, as far as that is written. */
    public static TimelineLink replacing(BackupHistory old, String child, Instant now) {
        return new TimelineLink(now, child, false, old.timeline(), old.last().index());
    }

    static Optional<TimelineLink> parse(String name) {
        return BackupFile.parse(
                NAME,
                name,
                matcher -> new TimelineLink(
                        BackupFile.instant(matcher.group(1)),
                        matcher.group(2),
                        matcher.group(3).equals("continues"),
                        matcher.group(4),
                        Long.parseLong(matcher.group(5))));
    }

    String name() {
        return BackupFile.text(time) + "_tl-" + child + (continues ? "_continues-" : "_replaces-") + parent + "_i"
                + index;
    }

    public void writeTo(BackupStore store) throws IOException {
        try (BackupStore.NewFile file = store.create(name())) {
            file.commit();
        }
    }
}

package io.garboard.backup;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Picks files that between them use every backup key, so that not all of a week's change files have to be opened. */
final class KeySamples {
    /** A writer keeps its data key for an hour; see {@link EncryptedStore}. */
    private static final long PERIOD_SECONDS = Duration.ofMinutes(30).toSeconds();

    private KeySamples() {}

    /** All full backups, and each writer's first and last change file of each period. Format 2 names no writer. */
    static List<BackupFile> of(List<BackupFile> files) {
        Set<BackupFile> samples = new TreeSet<>();
        Map<String, BackupFile> lasts = new HashMap<>();
        for (BackupFile file : files) {
            if (file.isFull()
                    || file.isFormat2()
                    || lasts.put(file.timeline() + "/" + file.time().getEpochSecond() / PERIOD_SECONDS, file) == null) {
                samples.add(file);
            }
        }
        samples.addAll(lasts.values());
        return List.copyOf(samples);
    }
}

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

    private static final int ALL_UP_TO = 200;

    private KeySamples() {}

    /** All of a few files; of many, the full backups and each timeline's first and last change file of each period. */
    static List<BackupFile> of(List<BackupFile> files) {
        if (files.size() <= ALL_UP_TO) {
            return files;
        }
        Set<BackupFile> samples = new TreeSet<>();
        Map<String, BackupFile> lasts = new HashMap<>();
        for (BackupFile file : files) {
            if (file.isFull()
                    || lasts.put(file.timeline() + "/" + file.time().getEpochSecond() / PERIOD_SECONDS, file) == null) {
                samples.add(file);
            }
        }
        samples.addAll(lasts.values());
        return List.copyOf(samples);
    }
}

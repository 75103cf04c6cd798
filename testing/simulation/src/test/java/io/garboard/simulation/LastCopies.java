package io.garboard.simulation;

import io.garboard.core.datadir.Name;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * The invariant that has no exemption for restores or forced clusters: an acknowledged write that no fault has destroyed is on
 * some disk, or in the backup store. It goes by the bytes, not by what a member says.
 */
final class LastCopies {

    private static final Pattern VALUE = Pattern.compile("<(k\\d+)>");

    private final List<ManagedMachine> machines;

    /** Acknowledged, and neither backed up nor destroyed. */
    private final Set<String> owed = new TreeSet<>();

    LastCopies(List<ManagedMachine> machines) {
        this.machines = machines;
    }

    /** A value that shows in a WAL and in an engine. */
    static String valueOf(String key) {
        return "<" + key + ">";
    }

    void acknowledged(String key) {
        owed.add(key);
    }

    void backedUp(Set<String> keys) {
        owed.removeAll(keys);
    }

    void check() {
        Set<String> missing = missing(true);
        Violation.require(missing.isEmpty(), "the last copy of acknowledged writes was deleted: " + missing);
    }

    /** Runs a fault that destroys data. */
    void destroy(Runnable fault) {
        check();
        fault.run();
        owed.removeAll(missing(false));
    }

    /** A backend that a snapshot has not finished filling is of no use: the next start deletes it. */
    private static boolean isHalfInstalled(ManagedMachine machine, String backend) {
        Set<Path> files = machine.disk.files().keySet();
        return files.contains(machine.dir.path(Name.NEXT).resolve(backend))
                && !files.contains(machine.dir.path(Name.INSTALL));
    }

    private Set<String> missing(boolean countsHalfInstalled) {
        Set<String> missing = new TreeSet<>(owed);
        for (ManagedMachine machine : machines) {
            if (!missing.isEmpty()) {
                machine.site.onDisk().forEach((name, backend) -> {
                    if (countsHalfInstalled || !isHalfInstalled(machine, name)) {
                        backend.rows().forEach(row -> found(row, missing));
                    }
                });
                machine.disk.files().forEach((path, file) -> {
                    if (path.toString().endsWith(".wal")) {
                        found(file.copy(0, file.sizeBytes()), missing);
                    }
                });
            }
        }
        return missing;
    }

    private static void found(byte[] bytes, Set<String> missing) {
        VALUE.matcher(new String(bytes, StandardCharsets.ISO_8859_1))
                .results()
                .forEach(value -> missing.remove(value.group(1)));
    }
}

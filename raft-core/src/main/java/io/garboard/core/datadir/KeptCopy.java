package io.garboard.core.datadir;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Data that a member has taken out of use and moved to a {@code set-aside} directory, instead of deleting it.
 *
 * @param temporary whether the copy is deleted when the repair that made it completes, rather than by an operator
 */
public record KeptCopy(int number, DataDir dir, boolean hasBackend, boolean hasWal, boolean temporary) {

    public List<Path> directories() {
        return dir.hasOwnWalDirectory() ? List.of(dir.root(), dir.wal()) : List.of(dir.root());
    }

    /** Returns a message that tells the operator where the copy is, how long it is kept, and how to read it. */
    public String describe() {
        String where = directories().stream().map(Path::toString).collect(Collectors.joining(" and "))
                + (temporary ? " is kept until the repair is complete. " : " is kept until you delete it. ");
        if (!hasBackend) {
            return where + "It has a WAL and no backend: see data-directory.md#kept-copies";
        }
        return where + "To read it, copy it elsewhere and run "
                + (hasWal
                        ? "garboard server --force-new-cluster --drop-damaged-rows --data-dir COPY"
                                + (dir.hasOwnWalDirectory() ? " --wal-dir WAL-COPY" : "")
                        : "garboard snapshot restore COPY --skip-hash-check --data-dir NEW-DIRECTORY")
                + ": see data-directory.md#kept-copies";
    }
}

package io.garboard.server.launch;

import io.garboard.spi.storage.StorageFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory, held by this process alone until {@link #close}.
 *
 * <pre>
 * DATA-DIR/member/LOCK       held while a server runs
 * DATA-DIR/member/wal/       the log, unless --wal-dir says otherwise
 * DATA-DIR/member/storage/   the engine's files
 * DATA-DIR/member/snap/      a snapshot being received
 * DATA-DIR/member/backup/    changes that wait for the store of backups, and what is restored as a test
 * DATA-DIR/member/NEW-HISTORY  written when the state is created or restored; see {@link #newHistory}
 * </pre>
 */
public final class DataDirectory implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(DataDirectory.class);
    private static final Set<PosixFilePermission> OWNER_ONLY = PosixFilePermissions.fromString("rwx------");

    private static final String NEW_HISTORY = "NEW-HISTORY";
    private static final String BACKUP = "backup";
    private static final String UNFINISHED = "member.unfinished";

    /** Where etcd's member is for the moment in which an import replaces it. */
    public static final String IMPORTING = "member.importing";

    private final Path root;
    private final Path wal;
    private final FileChannel lockFile;
    private final FileLock lock;

    private DataDirectory(Path root, Path wal, FileChannel lockFile, FileLock lock) {
        this.root = root;
        this.wal = wal;
        this.lockFile = lockFile;
        this.lock = lock;
    }

    /**
     * Creates what is missing, readable by the owner alone, and takes the lock.
     *
     * @param walDir where the log is kept; null for the usual place
     * @throws StartException if it cannot be created, is in use, or was written by etcd
     */
    public static DataDirectory open(Path root, @Nullable Path walDir) throws StartException {
        Path member = root.resolve("member");
        refuseEtcd(root, member);
        if (!Files.exists(member) && Files.exists(root.resolve(UNFINISHED))) {
            throw new StartException("a restore into " + root + " is running or was interrupted: let it finish, or run"
                    + " it again. To start with no data instead, delete " + root.resolve(UNFINISHED));
        }
        try {
            createOwnerOnly(root);
            if (!Files.isDirectory(member)) {
                createOwnerOnly(member);
                beginHistory(member);
            }
            FileChannel lockFile = FileChannel.open(
                    member.resolve("LOCK"),
                    Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            FileLock lock = lock(lockFile, root);
            // Whatever was under way there is begun anew.
            deleteAll(member.resolve(BACKUP));
            Path wal = walDir != null ? walDir : member.resolve("wal");
            createOwnerOnly(wal);
            createOwnerOnly(member.resolve("storage"));
            createOwnerOnly(member.resolve("snap"));
            return new DataDirectory(root, wal, lockFile, lock);
        } catch (IOException e) {
            throw new StartException("cannot use data directory " + root + ": " + e, e);
        }
    }

    private static void beginHistory(Path member) throws IOException {
        Files.write(member.resolve(NEW_HISTORY), new byte[0]);
        StorageFiles.protect(member.resolve(NEW_HISTORY));
    }

    /** What is applied from now on may differ from what followed the same revisions before. */
    public void beginHistory() throws IOException {
        beginHistory(root.resolve("member"));
    }

    /** What is applied from now on follows what a cluster has, which this member joins. */
    public void continueHistory() throws IOException {
        Files.deleteIfExists(newHistory());
    }

    /**
     * A file whose modification time says when the state began. Earlier backups of older releases are not its own.
     */
    public Path newHistory() {
        return root.resolve("member").resolve(NEW_HISTORY);
    }

    /**
     * The place of a member that is being made, beside where it is going to be. What is left of it when it is closed is
     * deleted.
     */
    public static final class Unfinished implements AutoCloseable {

        private final Path root;
        private final Path made;
        private final Path wal;

        private Unfinished(Path root, Path made, Path wal) {
            this.root = root;
            this.made = made;
            this.wal = wal;
        }

        public Path storage() {
            return made.resolve("storage");
        }

        public Path wal() {
            return wal;
        }

        /** A place for files that are needed meanwhile. */
        public Work work() throws IOException {
            Path directory = made.resolve("work");
            createOwnerOnly(directory);
            return new Work(directory);
        }

        /** The member is whole, and takes its place; durable when this returns. */
        public void finish() throws IOException {
            StorageFiles.force(made);
            Files.move(made, root.resolve("member"), StandardCopyOption.ATOMIC_MOVE);
            StorageFiles.force(root);
        }

        @Override
        public void close() throws IOException {
            deleteAll(made);
        }
    }

    /** A directory that is deleted with all that is in it. */
    public record Work(Path directory) implements AutoCloseable {

        @Override
        public void close() throws IOException {
            deleteAll(directory);
        }
    }

    /**
     * Begins to make a member where there is none.
     *
     * @param walDir where its log is going to be; null for the usual place
     * @throws IOException if there is anything in its place
     */
    public static Unfinished prepare(Path root, @Nullable Path walDir) throws IOException {

        if (Files.exists(root.resolve("member")) || Files.exists(root.resolve(IMPORTING))) {
            throw new IOException("data-dir \"" + root + "\" not empty or could not be read");
        }
        if (walDir != null && !isEmpty(walDir)) {
            throw new IOException("wal-dir \"" + walDir + "\" not empty or could not be read: move it aside");
        }
        return prepareBeside(root, walDir);
    }

    /** The same beside an existing member, which must be moved away before {@link Unfinished#finish}. */
    public static Unfinished prepareBeside(Path root, @Nullable Path walDir) throws IOException {
        Path made = root.resolve(UNFINISHED);
        // The directory itself stays, so that no crash makes an interrupted restore look like an empty volume.
        if (Files.isDirectory(made)) {
            try (Stream<Path> leftovers = Files.list(made)) {
                for (Path leftover : leftovers.toList()) {
                    deleteAll(leftover);
                    Files.deleteIfExists(leftover);
                }
            }
        }
        Path wal = walDir == null ? made.resolve("wal") : walDir;
        for (Path directory : List.of(root, made, wal, made.resolve("storage"), made.resolve("snap"))) {
            createOwnerOnly(directory);
        }
        StorageFiles.force(root);
        beginHistory(made);
        return new Unfinished(root, made, wal);
    }

    public static boolean isEmpty(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return !Files.exists(directory);
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.allMatch(file -> file.endsWith("lost+found"));
        }
    }

    static void deleteAll(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    /** Whether Garboard has written here, whatever else has. */
    public static boolean isGarboards(Path root) {
        Path member = root.resolve("member");
        return Files.exists(member.resolve("LOCK")) || Files.exists(member.resolve("storage"));
    }

    private static void refuseEtcd(Path root, Path member) throws StartException {
        if ((Files.exists(member.resolve("snap").resolve("db")) && !isGarboards(root))
                || Files.exists(root.resolve(IMPORTING))) {
            throw new StartException(
                    "data directory " + root + " was written by etcd: start garboard server on it to import it");
        }
    }

    private static FileLock lock(FileChannel lockFile, Path root) throws IOException, StartException {
        FileLock lock = null;
        try {
            lock = lockFile.tryLock();
        } catch (OverlappingFileLockException e) {
            // Another server in this very process holds it; the message is the same.
            log.debug("lock is held by this process");
        }
        if (lock == null) {
            lockFile.close();
            throw new StartException("data directory " + root + " is in use by another process");
        }
        return lock;
    }

    static void createOwnerOnly(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory, PosixFilePermissions.asFileAttribute(OWNER_ONLY));
            return;
        }
        Set<PosixFilePermission> found = Files.getPosixFilePermissions(directory);
        if (!OWNER_ONLY.containsAll(found)) {
            log.atWarn()
                    .addKeyValue("directory", directory)
                    .addKeyValue("permissions", PosixFilePermissions.toString(found))
                    .addKeyValue("recommended", "rwx------")
                    .log("the data directory is accessible to other users: restrict its permissions");
        }
    }

    public Path root() {
        return root;
    }

    public Path wal() {
        return wal;
    }

    public Path storage() {
        return root.resolve("member").resolve("storage");
    }

    public Path snapshots() {
        return root.resolve("member").resolve("snap");
    }

    /** Changes that wait for the store of backups. */
    public Path waitingChanges() {
        return root.resolve("member").resolve(BACKUP).resolve("changes");
    }

    /** A place for files that are needed meanwhile. */
    public Work work(String name) throws IOException {
        Path directory = root.resolve("member").resolve(BACKUP).resolve(name);
        createOwnerOnly(directory);
        return new Work(directory);
    }

    @Override
    public void close() {
        try {
            lock.release();
            lockFile.close();
        } catch (IOException e) {
            log.warn("cannot release the lock of the data directory", e);
        }
    }
}

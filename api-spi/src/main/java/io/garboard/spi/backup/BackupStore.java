package io.garboard.spi.backup;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;

/**
 * Files under names, each written once, and never changed or renamed after that, so that a store may forbid both. Names
 * are of letters, digits and {@code . _ -}, up to 200 of them.
 *
 * <p>Several members may write to one store at the same time. If they do under the same name, what they write says the
 * same, and either may stay, but whole. Every method blocks for as long as the store needs, and throws
 * {@link IOException} with a sentence for the operator if it cannot do what was asked; it is asked again then, later.
 * Called by any thread, a {@link NewFile} by one.
 *
 * <p>{@code io.garboard.tck.backup.BackupStoreTck} in module {@code backend-tck} holds a store to all this.
 */
public interface BackupStore extends Closeable {

    /** A file, and how long it is. */
    record StoredFile(String name, long sizeBytes) {}

    /** A file on its way into the store. */
    abstract class NewFile extends OutputStream {

        /** Everything has been written: the file is in the store when this returns, and survives a crash. */
        public abstract void commit() throws IOException;

        /** Without {@link #commit} before, nothing is left of it. */
        @Override
        public abstract void close() throws IOException;
    }

    /** Begins a file; nobody sees it before it is committed. */
    NewFile create(String name) throws IOException;

    /**
     * Reads a file from its beginning.
     *
     * @throws ArchivedFileException if the file is in cold storage
     */
    InputStream open(String name) throws IOException;

    /** All files that are committed, in the order of their names. */
    List<StoredFile> list() throws IOException;

    /**
     * A part of the listing, in the order of names.
     *
     * @param resumeAfter the argument of {@link #listAfter} for the next part; empty after the last
     */
    record Page(List<StoredFile> files, String resumeAfter) {}

    /**
     * The first files whose names sort after {@code name}, which need not exist. The store chooses how many. Override this
     * if the store can seek: a week of backups has 60,000 files, and a member mostly needs only the newest.
     */
    default Page listAfter(String name) throws IOException {
        return new Page(
                list().stream().filter(file -> file.name().compareTo(name) > 0).toList(), "");
    }

    /** Deletes a file; it is no error if there is none. */
    void delete(String name) throws IOException;
}

package io.garboard.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.jspecify.annotations.Nullable;

/**
 * Writes lines to a file that its owner alone may read, unless it is there already with other permissions. When it is full
 * it becomes one of the {@link OldLogFiles}, and a new one takes its place.
 */
final class LogFile extends FileAppender<ILoggingEvent> {

    private final @Nullable OldLogFiles old;
    private long sizeBytes;

    /**
     * Names the file.
     *
     * @param old what becomes of full files; null for one file that grows without end
     */
    LogFile(Path file, @Nullable OldLogFiles old) {
        this.old = old;
        setFile(file.toString());
    }

    /** Creates the file, unless it is there. */
    static void create(Path file) throws IOException {
        if (!Files.exists(file)) {
            Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        }
    }

    @Override
    public void openFile(String name) throws IOException {
        Path file = Path.of(name);
        create(file);
        super.openFile(name);
        sizeBytes = Files.size(file);
        if (old != null) {
            context.getExecutorService().execute(old::tidy);
        }
    }

    @Override
    protected void writeOut(ILoggingEvent event) throws IOException {
        byte[] line = encoder.encode(event);
        if (old != null && sizeBytes > 0 && sizeBytes + line.length > old.maxSizeBytes()) {
            replace(old);
        }
        writeByteArrayToOutputStreamWithPossibleFlush(line);
        sizeBytes += line.length;
    }

    /** Until the new file is open, the old one is written to, whatever it is called by then. */
    private void replace(OldLogFiles old) {
        try {
            old.replace(Path.of(getFile()));
            openFile(getFile());
        } catch (IOException e) {
            addError("failed to rotate log file " + getFile() + ", still writing to it", e);
            sizeBytes = 0;
        }
    }
}

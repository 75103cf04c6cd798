package io.garboard.server.logging;

import io.garboard.server.config.LoggingConfig.Rotation;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The full log files beside the one that is written, named and kept as etcd does with lumberjack: {@code server.log}
 * becomes {@code server-2026-01-02T03-04-05.678.log}, and with {@code .gz} behind it once it is compressed.
 */
final class OldLogFiles {

    private static final Logger log = LoggerFactory.getLogger(OldLogFiles.class);
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH-mm-ss.SSS");
    private static final String GZ = ".gz";
    private static final long MEGABYTE = 1L << 20;

    private final Path directory;
    private final String prefix;
    private final String suffix;
    private final Rotation rotation;
    private final Clock clock;

    /**
     * Describes them, and touches none.
     *
     * @param file the one that is written
     * @param clock whose time, in whose zone, is in the names
     */
    OldLogFiles(Path file, Rotation rotation, Clock clock) {
        Path absolute = file.toAbsolutePath();
        String name = String.valueOf(absolute.getFileName());
        int dot = name.lastIndexOf('.');
        int end = dot < 0 ? name.length() : dot;
        this.directory = absolute.resolveSibling("");
        this.prefix = name.substring(0, end) + "-";
        this.suffix = name.substring(end);
        this.rotation = rotation;
        this.clock = clock;
    }

    long maxSizeBytes() {
        return rotation.maxSizeMegabytes() * MEGABYTE;
    }

    /** Makes the file that was written one of these, and leaves an empty one with the same permissions in its place. */
    void replace(Path full) throws IOException {
        if (Files.exists(full)) {
            var permissions = PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(full));
            Files.move(full, directory.resolve(name(LocalDateTime.now(clock))));
            Files.createFile(full, permissions);
        }
    }

    /** Deletes what is too old or too much, and compresses the rest if that is wanted. */
    synchronized void tidy() {
        try {
            String oldest = name(LocalDateTime.now(clock).minusDays(rotation.maxAgeDays()));
            int kept = 0;
            for (String name : newestFirst()) {
                Path file = directory.resolve(name);
                boolean isTooMuch = rotation.maxBackups() > 0 && kept == rotation.maxBackups();
                boolean isTooOld = rotation.maxAgeDays() > 0 && name.compareTo(oldest) < 0;
                if (isTooMuch || isTooOld) {
                    Files.deleteIfExists(file);
                    Files.deleteIfExists(compressed(file));
                    continue;
                }
                kept++;
                if (rotation.compress() && Files.exists(file)) {
                    compress(file);
                }
            }
        } catch (IOException e) {
            log.atWarn().addKeyValue("error", e).log("failed to clean up old log files");
        }
    }

    /** Names without {@code .gz}, each once. */
    private List<String> newestFirst() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .map(name -> name.endsWith(GZ) ? name.substring(0, name.length() - GZ.length()) : name)
                    .filter(this::isOurs)
                    .distinct()
                    .sorted(Comparator.reverseOrder())
                    .toList();
        }
    }

    private boolean isOurs(String name) {
        int end = name.length() - suffix.length();
        if (!name.startsWith(prefix) || !name.endsWith(suffix) || end < prefix.length()) {
            return false;
        }
        try {
            return name(LocalDateTime.parse(name.substring(prefix.length(), end), TIME))
                    .equals(name);
        } catch (DateTimeParseException e) {
            return false;
        }
    }

    private String name(LocalDateTime time) {
        return prefix + TIME.format(time) + suffix;
    }

    private static Path compressed(Path file) {
        return file.resolveSibling(file.getFileName() + GZ);
    }

    /** The compressed file may be there, in part, if the process ended meanwhile: it is written anew. */
    private static void compress(Path file) throws IOException {
        var permissions = PosixFilePermissions.asFileAttribute(Files.getPosixFilePermissions(file));
        var options = Set.of(StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE);
        try (OutputStream out = new GZIPOutputStream(
                Channels.newOutputStream(Files.newByteChannel(compressed(file), options, permissions)))) {
            Files.copy(file, out);
        }
        Files.delete(file);
    }
}

package io.garboard.simulation;

import io.garboard.core.wal.Disk;
import io.garboard.core.wal.DiskFile;
import io.garboard.core.wal.MemoryNames;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A disk whose faults are drawn from a seed. A crash loses what was not forced: all of it, its end, or sectors here and
 * there, with a bit flipped now and then. Forces take time, which {@link #takeSpentNanos} tells; a crash can be ordered for
 * the middle of a step; it can be full, or fail.
 */
final class SimulatedDisk implements Disk {

    private static final int SECTOR_BYTES = 512;

    /** What a disk says that does not work. */
    static final class Failure extends IOException {
        private static final long serialVersionUID = 1L;

        Failure(String message) {
            super(message);
        }

        static boolean isIn(@Nullable Throwable thrown) {
            for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
                if (cause instanceof Failure) {
                    return true;
                }
            }
            return false;
        }
    }

    /** A change of the directory that has not been forced. */
    private interface NameChange {
        void applyTo(NavigableMap<Path, SimulatedFile> names);
    }

    private final SplittableRandom random;
    private final NavigableMap<Path, SimulatedFile> names = new TreeMap<>();
    private final NavigableMap<Path, SimulatedFile> durableNames = new TreeMap<>();
    private final List<NameChange> unforcedNames = new ArrayList<>();
    private final List<Path> locks = new ArrayList<>();

    private int boot;
    private long spentNanos;
    /** What a force costs. */
    private long forceNanos = 100_000;
    /** How long the disk will go on hanging; not positive if it does not. */
    private LongSupplier hangNanos = () -> 0;
    /** Operations until the machine stops; negative: it does not. */
    private int operationsToCrash = -1;

    private boolean failing;
    private boolean forcesFailing;
    private long bytesMax = Long.MAX_VALUE;

    SimulatedDisk(SplittableRandom random) {
        this.random = random;
    }

    // ---- faults ----

    void setForceNanos(long nanos) {
        forceNanos = nanos;
    }

    /** No fsync returns before that time is over. */
    void hang(LongSupplier nanosLeft) {
        hangNanos = nanosLeft;
    }

    /** The machine stops with one of the next operations. */
    void crashWithin(int operations) {
        crashAfter(random.nextInt(operations));
    }

    void crashAfter(int operations) {
        operationsToCrash = operations;
    }

    void cancelCrash() {
        operationsToCrash = -1;
    }

    /** Every write and force fails from now on. */
    void setFailing(boolean on) {
        failing = on;
    }

    /** Every force fails from now on, and what is written can be read. */
    void setForcesFailing(boolean on) {
        forcesFailing = on;
    }

    /** Files take no more room than they do now. */
    void setFull(boolean on) {
        bytesMax = on ? usedBytes() : Long.MAX_VALUE;
    }

    private long usedBytes() {
        return names.values().stream().mapToLong(SimulatedFile::sizeBytes).sum();
    }

    /** How long the operations since the last call took. */
    long takeSpentNanos() {
        long spent = spentNanos;
        spentNanos = 0;
        return spent;
    }

    /** How long an fsync on another thread takes: now and then much longer than usual. */
    long drawForceNanos() {
        return Math.max(forceNanos, hangNanos.getAsLong())
                + random.nextLong(random.nextInt(20) == 0 ? 40_000_000 : forceNanos / 10 + 1);
    }

    long spentNanos() {
        return spentNanos;
    }

    /** The process dies, the machine does not: everything that was written stays. */
    void kill() {
        boot++;
        locks.clear();
        operationsToCrash = -1;
    }

    /** The machine stops and starts again. */
    void crash() {
        kill();
        int kept = random.nextInt(unforcedNames.size() + 1);
        unforcedNames.subList(0, kept).forEach(change -> change.applyTo(durableNames));
        unforcedNames.clear();
        names.clear();
        names.putAll(durableNames);
        names.values().forEach(file -> file.crash(random, SECTOR_BYTES));
    }

    boolean isFailing() {
        return failing;
    }

    /** A volume snapshot of one directory. */
    Map<Path, SimulatedFile> copy(Path directory) {
        Map<Path, SimulatedFile> copy = new TreeMap<>();
        names.forEach((path, file) -> {
            if (path.startsWith(directory)) {
                copy.put(path, file.duplicate());
            }
        });
        return copy;
    }

    /** The files that a process would see. */
    Map<Path, SimulatedFile> files() {
        return Collections.unmodifiableMap(names);
    }

    /** Puts a {@link #copy} back, after a {@link #crash}. */
    void restore(Path directory, Map<Path, SimulatedFile> copy) {
        for (Map<Path, SimulatedFile> all : List.of(names, durableNames)) {
            all.keySet().removeIf(path -> path.startsWith(directory));
            all.putAll(copy);
        }
    }

    /** Everything is gone. */
    void wipe() {
        kill();
        names.clear();
        durableNames.clear();
        unforcedNames.clear();
    }

    /**
     * Flips a bit of what was on disk before something later was: the log must notice.
     *
     * @return how to undo it; null if there is no such bit yet
     */
    @Nullable
    Runnable rot() {
        List<SimulatedFile> files = names.entrySet().stream()
                .filter(file -> MemberLife.WAL.equals(file.getKey().getParent()) && file.getValue().provenBytes > 0)
                .map(Map.Entry::getValue)
                .toList();
        if (files.isEmpty()) {
            return null;
        }
        // The last one, mostly: before it, the next segment's header tells.
        SimulatedFile file = files.get(random.nextInt(3) == 0 ? random.nextInt(files.size()) : files.size() - 1);
        // The end is what may not be applied yet.
        int from = random.nextBoolean() ? 0 : Math.max(0, file.provenBytes - 400);
        boolean inHeader = random.nextInt(8) == 0;
        int at = inHeader
                ? random.nextInt(Math.min(64, file.provenBytes))
                : from + random.nextInt(file.provenBytes - from);
        int bit = 1 << random.nextInt(8);
        file.flip(at, bit);
        return () -> file.flip(at, bit);
    }

    /**
     * A part of the log as somebody would forge it who does not know the salt of its checksums.
     *
     * @return each byte as a character
     */
    String forgedRecords(SplittableRandom random) {
        SimulatedFile log = names.entrySet().stream()
                .filter(file -> MemberLife.WAL.equals(file.getKey().getParent()))
                .map(Map.Entry::getValue)
                .max(Comparator.comparingInt(file -> file.provenBytes))
                .orElse(new SimulatedFile());
        int from = random.nextInt(log.provenBytes + 1);
        byte[] forged = log.copy(from, Math.min(log.provenBytes, from + random.nextInt(600)));
        for (int at = 0; at + 20 <= forged.length; at++) {
            if (ByteBuffer.wrap(forged).getInt(at) == 0x4742F7A3) {
                forged[at + 19]++;
            }
        }
        return new String(forged, StandardCharsets.ISO_8859_1);
    }

    /** Something is about to change: the moment to crash, or to fail. */
    void operation(boolean mayFail) throws IOException {
        if (operationsToCrash >= 0 && operationsToCrash-- == 0) {
            throw new SimulatedCrash();
        }
        if (failing && mayFail) {
            throw new Failure("Input/output error");
        }
    }

    // ---- Disk ----

    @Override
    public void createDirectories(Path directory) {}

    @Override
    public List<String> list(Path directory) {
        return MemoryNames.list(names, directory);
    }

    @Override
    public DiskFile create(Path file) throws IOException {
        operation(true);
        SimulatedFile made = new SimulatedFile();
        change(all -> all.put(file, made));
        return new OpenFile(made);
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        SimulatedFile found = names.get(file);
        if (found == null) {
            throw new NoSuchFileException(file.toString());
        }
        return new OpenFile(found);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        operation(true);
        MemoryNames.requireEmpty(names, to);
        change(all -> MemoryNames.rename(all, from, to));
    }

    @Override
    public void delete(Path file) throws IOException {
        operation(true);
        change(all -> all.remove(file));
    }

    private void change(NameChange change) {
        change.applyTo(names);
        unforcedNames.add(change);
    }

    @Override
    public void fsyncDirectory(Path directory) throws IOException {
        operation(true);
        spentNanos = Math.max(spentNanos + forceNanos, hangNanos.getAsLong());
        unforcedNames.forEach(change -> change.applyTo(durableNames));
        unforcedNames.clear();
    }

    @Override
    public Closeable lock(Path file) throws IOException {
        if (locks.contains(file)) {
            throw new IOException(file + " is locked");
        }
        locks.add(file);
        return () -> locks.remove(file);
    }

    @Override
    public long usableBytes(Path directory) {
        return bytesMax == Long.MAX_VALUE ? bytesMax : Math.max(0, bytesMax - usedBytes());
    }

    private final class OpenFile implements DiskFile {

        private final SimulatedFile file;
        private final int openedIn = boot;

        OpenFile(SimulatedFile file) {
            this.file = file;
        }

        @Override
        public long size() {
            return file.sizeBytes();
        }

        @Override
        public int read(ByteBuffer target, long position) {
            return file.read(target, position);
        }

        @Override
        public void write(ByteBuffer source, long position) throws IOException {
            checkBoot();
            operation(true);
            byte[] data = new byte[source.remaining()];
            source.get(data);
            long growth = position + data.length - file.sizeBytes();
            if (growth > 0 && bytesMax != Long.MAX_VALUE && usedBytes() + growth > bytesMax) {
                throw new Failure("No space left on device");
            }
            file.write((int) position, data);
        }

        @Override
        public void fsync() throws IOException {
            checkBoot();
            operation(true);
            spentNanos = Math.max(spentNanos + forceNanos, hangNanos.getAsLong());
            if (forcesFailing) {
                file.takeForForced();
                throw new Failure("Input/output error");
            }
            file.force();
            operation(false);
        }

        private void checkBoot() {
            if (openedIn != boot) {
                throw new IllegalStateException("a file is used by a process that has died");
            }
        }

        @Override
        public void close() {}
    }

    /** From now on it takes only so many more bytes. */
    public void leaveFree(long bytes) {
        bytesMax = usedBytes() + bytes;
    }
}

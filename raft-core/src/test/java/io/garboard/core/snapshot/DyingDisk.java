package io.garboard.core.snapshot;

import io.garboard.core.datadir.MemoryBackends;
import io.garboard.core.wal.Disk;
import io.garboard.core.wal.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** A disk whose changes count as its site's do, so that the process can die before any of them. */
public final class DyingDisk implements Disk {

    private final Disk disk;
    private final MemoryBackends site;

    public long usableBytes = Long.MAX_VALUE;

    public DyingDisk(Disk disk, MemoryBackends site) {
        this.disk = disk;
        this.site = site;
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        disk.createDirectories(directory);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return disk.list(directory);
    }

    @Override
    public long usableBytes(Path directory) {
        return usableBytes;
    }

    @Override
    public DiskFile create(Path file) throws IOException {
        site.change();
        return disk.create(file);
    }

    @Override
    public DiskFile open(Path file) throws IOException {
        return disk.open(file);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        site.change();
        disk.rename(from, to);
    }

    @Override
    public void delete(Path file) throws IOException {
        site.change();
        disk.delete(file);
    }

    /** A crash leaves no part of it: the simulation has that. */
    @Override
    public void deleteTree(Path directory) throws IOException {
        site.change();
        disk.deleteTree(directory);
    }

    @Override
    public void fsyncDirectory(Path directory) throws IOException {
        site.change();
        disk.fsyncDirectory(directory);
    }

    @Override
    public Closeable lock(Path file) throws IOException {
        return disk.lock(file);
    }
}

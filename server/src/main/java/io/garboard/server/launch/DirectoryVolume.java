package io.garboard.server.launch;

import io.garboard.core.selfmanaged.Volume;
import io.garboard.core.wal.FileDisk;
import io.garboard.core.wal.MarkerFiles;
import io.garboard.spi.storage.StorageFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A {@link DataDirectory} as a {@link Volume}. What is set aside forms a data directory of its own, {@code member/set-aside}. A
 * {@code --wal-dir} may be on another file system, so its files go to {@code set-aside} inside it.
 */
public final class DirectoryVolume implements Volume {

    private static final String SET_ASIDE = "set-aside";

    private final DataDirectory data;
    private final Path member;
    private final Path aside;
    private final Path walAside;

    public DirectoryVolume(DataDirectory data) {
        this.data = data;
        this.member = data.root().resolve("member");
        this.aside = member.resolve(SET_ASIDE).resolve("member");
        this.walAside = data.wal().equals(member.resolve("wal"))
                ? aside.resolve("wal")
                : data.wal().resolve(SET_ASIDE);
    }

    @Override
    public MarkerFiles wal() {
        return new MarkerFiles(new FileDisk(), data.wal());
    }

    @Override
    public MarkerFiles root() {
        return new MarkerFiles(new FileDisk(), member);
    }

    @Override
    public boolean hasEngine() throws IOException {
        return !DataDirectory.isEmpty(data.storage()) || !DataDirectory.isEmpty(data.snapshots());
    }

    @Override
    public boolean hasSetAside() {
        return Files.exists(member.resolve(SET_ASIDE));
    }

    @Override
    public void setAside() throws IOException {
        DataDirectory.createOwnerOnly(aside);
        DataDirectory.createOwnerOnly(walAside);
        for (Path directory : List.of(member, member.resolve(SET_ASIDE), aside, data.wal())) {
            StorageFiles.force(directory);
        }
        for (Path directory : List.of(data.snapshots(), data.storage())) {
            Path target = aside.resolve(directory.getFileName());
            if (!Files.exists(target)) {
                Files.move(directory, target, StandardCopyOption.ATOMIC_MOVE);
            }
            DataDirectory.createOwnerOnly(directory);
        }
        for (Path file : walFiles()) {
            Files.move(file, walAside.resolve(file.getFileName()), StandardCopyOption.ATOMIC_MOVE);
        }
        for (Path directory : List.of(walAside, aside, data.wal(), member)) {
            StorageFiles.force(directory);
        }
    }

    @Override
    public void erase() throws IOException {
        for (Path file : walFiles()) {
            Files.delete(file);
        }
        for (Path directory : List.of(data.snapshots(), data.storage())) {
            DataDirectory.deleteAll(directory);
            DataDirectory.createOwnerOnly(directory);
        }
        StorageFiles.force(data.wal());
        StorageFiles.force(member);
    }

    @Override
    public void deleteSetAside() throws IOException {
        DataDirectory.deleteAll(walAside);
        StorageFiles.force(data.wal());
        DataDirectory.deleteAll(member.resolve(SET_ASIDE));
        StorageFiles.force(member);
    }

    /** Segments, and the empty marker files. Anything else in a {@code --wal-dir} is somebody else's. */
    private List<Path> walFiles() throws IOException {
        List<Path> own = new ArrayList<>();
        try (Stream<Path> files = Files.list(data.wal())) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.size(file) == 0 || file.toString().endsWith(".wal")) {
                    own.add(file);
                }
            }
        }
        return own;
    }
}

package io.garboard.health;

import java.io.File;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

public final class VolumeCheck implements Check {
    /** A volume with this much free space is never reported, even if that is under a tenth of its size. */
    private static final long AMPLE_BYTES = 10L << 30;

    private final String name;
    private final List<Path> directories;
    private volatile List<Problem> measured = List.of();

    public VolumeCheck(String name, List<Path> directories) {
        this.name = name;
        this.directories = directories;
    }

    /** Measures the free space. Blocks on a hung volume, so it must not run on the health checks' thread. */
    public void measure() {
        // Directories whose volumes have the same total size are assumed to share one volume.
        Map<Long, Problem> problems = new LinkedHashMap<>();
        for (Path directory : directories) {
            File volume = directory.toFile();
            long total = volume.getTotalSpace();
            long usable = volume.getUsableSpace();
            // As df does, this leaves out the blocks that are reserved for root. A missing directory has no space at
            // all.
            long size = total - volume.getFreeSpace() + usable;
            if (usable < Math.min(size / 10, AMPLE_BYTES) && volume.exists()) {
                problems.putIfAbsent(
                        total,
                        ProblemCode.VOLUME_NEARLY_FULL
                                .of(name + " has " + (usable >> 20) + " of " + (size >> 20) + " MiB free for "
                                        + directory)
                                .about(directory.toString()));
            }
        }
        measured = List.copyOf(problems.values());
    }

    @Override
    public void run(Consumer<Problem> found) {
        measured.forEach(found);
    }
}

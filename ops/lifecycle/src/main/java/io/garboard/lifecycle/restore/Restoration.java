package io.garboard.lifecycle.restore;

import io.garboard.core.backup.SavedState;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Engines;
import io.garboard.core.datadir.Swap;
import io.garboard.core.member.bootstrap.LogBootstrap;
import io.garboard.lifecycle.restore.StoppedDirectory.Purpose;
import io.garboard.lifecycle.startup.Bootstrap;
import io.garboard.lifecycle.startup.DirState;
import io.garboard.lifecycle.startup.StagedMember;
import io.garboard.lifecycle.startup.StartEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Makes the data directory of a member out of a saved state. The file is checked before anything is written, and the
 * member appears in its place when it is whole.
 *
 * @param dir where the member is made
 * @param cluster its identity and its founders, as its first start would have them
 */
public record Restoration(DataDir dir, Engines engines, Bootstrap.Result cluster, StartEnvironment environment) {

    /**
     * How it is done.
     *
     * @param skipHash see {@link SavedState#open}
     * @param bumpRevisions see {@link SavedState#fill}
     */
    public record Options(boolean skipHash, long bumpRevisions) {}

    /**
     * Restores.
     *
     * @param stopped reads {@code file} if that is a data directory of Garboard's
     * @param leftBytes hears how much is still to come
     * @return the revision that the new cluster begins with
     * @throws IOException if there is something in the member's place, the file is damaged, or the disk fails
     */
    public long run(
            Path file, StoppedDirectory stopped, Options options, LongConsumer leftBytes, Consumer<String> warnings)
            throws IOException {
        DataDir source = DataDir.of(dir.disk(), file, null);
        if (Files.isDirectory(file) && DirState.isGarboards(source)) {
            return make(options.bumpRevisions(), (engine, work) -> {
                StoppedDirectory.Content member = stopped.read(
                        source, work, options.skipHash() ? Purpose.LENIENT_RESTORE : Purpose.RESTORE, warnings);
                try (SavedState state = member.state()) {
                    state.corruptionWarning().ifPresent(warnings);
                    splitWarning(member.voters()).ifPresent(warnings);
                    return state.fill(engine, options.bumpRevisions(), leftBytes);
                }
            });
        }
        // Unpacking must not fill the volume of a running member.
        StagedMember.requireEmpty(dir);
        // A container's /tmp may be small, or count as memory.
        Path volume = dir.root().toAbsolutePath();
        while (!Files.isDirectory(volume)) {
            volume = Objects.requireNonNull(volume.getParent());
        }
        try (SavedState state = SavedState.open(file, options.skipHash(), volume)) {
            if (Files.isRegularFile(file)) {
                state.corruptionWarning().ifPresent(warnings);
            }
            splitWarning(state.voters()).ifPresent(warnings);
            if (options.skipHash()) {
                // With an equal hash it is what was saved.
                var unused = state.check();
            }
            return make(
                    options.bumpRevisions(), (engine, work) -> state.fill(engine, options.bumpRevisions(), leftBytes));
        }
    }

    /** etcd's manuals restore without naming the members, and so make a cluster of each. */
    public Optional<String> splitWarning(int savedVoters) {
        return savedVoters > 1 && cluster.settings().founders().size() == 1
                ? Optional.of(
                        "the saved cluster has " + savedVoters
                                + " voting members, and the restored one has only this one, whatever"
                                + " --initial-cluster the server is given later. Run this on several machines, and each becomes a cluster of its own."
                                + " To restore them as one, give this command --name, --initial-advertise-peer-urls and the whole --initial-cluster")
                : Optional.empty();
    }

    /** Makes a member whose rows come from anywhere; returns the revision that it begins with. */
    public long make(long bumpRevisions, StagedMember.Filling filling) throws IOException {
        try (StagedMember made = StagedMember.create(dir)) {
            long revision = made.fill(engines, 0, environment.random(), filling);
            LogBootstrap.create(
                    environment.wal(dir),
                    made.wal(),
                    cluster.identity(),
                    cluster.settings().founders(),
                    List.of());
            new Swap(dir).commitMember();
            return revision + bumpRevisions;
        }
    }
}

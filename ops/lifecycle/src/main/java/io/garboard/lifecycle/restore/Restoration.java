package io.garboard.lifecycle.restore;

import io.garboard.core.datadir.BackendOpener;
import io.garboard.core.datadir.DataDir;
import io.garboard.core.datadir.Swap;
import io.garboard.core.member.bootstrap.LogBootstrap;
import io.garboard.core.restore.SavedState;
import io.garboard.core.service.KubernetesPrefixes;
import io.garboard.lifecycle.restore.StoppedMemberReader.Purpose;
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
 * Creates a member's data directory from a snapshot, a backup or a stopped member's data. The new data is moved into
 * place only when it is complete.
 *
 * @param dir the data directory to create
 * @param cluster the member's identity and its cluster's initial members, as a first start would determine them
 */
public record Restoration(DataDir dir, BackendOpener backends, Bootstrap.Result cluster, StartEnvironment environment) {

    /** Restore options: whether to skip the hash check and tolerate WAL faults, and what to add to the revision. */
    public record Options(boolean skipHash, long bumpRevisions) {}

    /**
     * Restores a snapshot file or the data directory of a stopped member.
     *
     * @param stopped reads {@code file} if that is a Garboard data directory
     * @param leftBytes a progress callback, which receives the number of bytes that remain
     * @return the revision at which the new cluster starts
     * @throws IOException if the target already has a member's data, the file is corrupt, or the disk fails
     */
    public long run(
            Path file, StoppedMemberReader stopped, Options options, LongConsumer leftBytes, Consumer<String> warnings)
            throws IOException {
        DataDir source = DataDir.of(dir.disk(), file, null);
        if (Files.isDirectory(file) && DirState.isGarboards(source)) {
            return make(options.bumpRevisions(), (backend, work) -> {
                StoppedMemberReader.Content member = stopped.read(
                        source, work, options.skipHash() ? Purpose.LENIENT_RESTORE : Purpose.RESTORE, warnings);
                try (SavedState state = member.state()) {
                    state.corruptionWarning().ifPresent(warnings);
                    splitWarning(member.voters()).ifPresent(warnings);
                    bumpWarning(state, options).ifPresent(warnings);
                    return state.fill(backend, options.bumpRevisions(), leftBytes);
                }
            });
        }
        // Checked early, so that unpacking the snapshot cannot fill the volume of a running member.
        StagedMember.requireEmpty(dir);
        // Unpacks on the data volume, because a container's /tmp may be small or count as memory.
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
                // Without the hash check, only a scan of the rows can show that the snapshot is corrupt.
                var unused = state.check();
            }
            bumpWarning(state, options).ifPresent(warnings);
            return make(
                    options.bumpRevisions(),
                    (backend, work) -> state.fill(backend, options.bumpRevisions(), leftBytes));
        }
    }

    /**
     * Returns a warning if a cluster of several voters is restored with one member. etcd's manuals restore without
     * listing the members, which creates a separate cluster on each machine.
     */
    public Optional<String> splitWarning(int savedVoters) {
        return savedVoters > 1 && cluster.settings().initialMembers().size() == 1
                ? Optional.of(
                        "the saved cluster has " + savedVoters
                                + " voting members, and the restored one has only this one, whatever"
                                + " --initial-cluster the server is given later. Run this on several machines, and each becomes a cluster of its own."
                                + " To restore them as one, give this command --name, --initial-advertise-peer-urls and the whole --initial-cluster")
                : Optional.empty();
    }

    private static Optional<String> bumpWarning(SavedState state, Options options) throws IOException {
        KubernetesPrefixes kubernetes = KubernetesPrefixes.DEFAULT.andWellKnown();
        return options.bumpRevisions() == 0
                        && state.hasKey(
                                key -> kubernetes.contains(key) || key.equals(KubernetesPrefixes.COMPACTION_KEY))
                ? Optional.of(
                        "this is Kubernetes' data, and the revision is not bumped, so API servers that have seen a later state keep"
                                + " serving it from their caches. Restore again with --bump-revision 1000000000 --mark-compacted, or"
                                + " restart every API server, and then their clients")
                : Optional.empty();
    }

    /** Creates a member with the rows that {@code loader} writes, and returns its starting revision. */
    public long make(long bumpRevisions, StagedMember.RowLoader loader) throws IOException {
        try (StagedMember staged = StagedMember.create(dir)) {
            long revision = staged.fill(backends, 0, environment.random(), loader);
            LogBootstrap.create(
                    environment.wal(dir),
                    staged.wal(),
                    cluster.identity(),
                    cluster.settings().initialMembers(),
                    List.of());
            new Swap(dir).commitMember();
            return revision + bumpRevisions;
        }
    }
}

package io.garboard.backup;

import io.garboard.core.command.BackupLineage;
import io.garboard.core.command.BackupMark;
import io.garboard.core.command.BackupTimeline;
import io.garboard.core.service.Answers;
import io.garboard.core.service.BackupService;
import io.garboard.core.service.ResponseCallback;
import io.garboard.etcd.rpc.HashKVResponse;
import io.garboard.spi.backup.BackupStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;

/**
 * The member whose state is saved.
 *
 * @param newHistory a file that was written when the state was created or restored; may be missing
 * @param changes an empty directory for changes that wait for the store
 */
public record SavedMember(BackupService service, long clusterId, Path newHistory, Path changes) {

    /** The revision of the cluster, which the member has reached when this returns. */
    long revision() throws IOException, InterruptedException {
        return await(service::revision);
    }

    /** What it hashes to now. */
    HashKVResponse hashKv() throws IOException, InterruptedException {
        return await(service::hashKv);
    }

    BackupLineage mark(BackupMark mark) throws IOException, InterruptedException {
        return await(callback -> service.mark(mark, callback));
    }

    /** Reads the lineage as this member has applied it. Needs no quorum. */
    BackupLineage lineage() throws IOException, InterruptedException {
        // No row comes after this revision, so only the small tables are read.
        try (MemberState state = MemberState.after(service, Long.MAX_VALUE - 1)) {
            return state.info().lineage();
        }
    }

    /** The timelines of this member's own log that have captured a file, oldest first. */
    List<BackupTimeline> ownTimelines() throws IOException, InterruptedException {
        return lineage().getTimelinesList().stream()
                .filter(timeline -> !timeline.getRestored() && timeline.getIndex() > 0)
                .toList();
    }

    /** The most recently written lineage that has this member's last backup, and so is no abandoned branch. Needs no quorum. */
    public Optional<BackupHistory> continuationIn(BackupStore store) throws IOException, InterruptedException {
        List<BackupTimeline> own = ownTimelines();
        if (own.isEmpty()) {
            return Optional.empty();
        }
        BackupTimeline last = own.get(own.size() - 1);
        Catalog catalog = Catalog.outline(store);
        return catalog.heads().stream()
                .filter(head -> catalog.continued(head.timeline()).includes(last.getId(), last.getIndex()))
                .findFirst();
    }

    /** No backup from before this time is of this state. To the second, as times in names are. */
    Instant created() throws IOException {
        return Files.notExists(newHistory)
                ? Instant.MIN
                : Files.getLastModifiedTime(newHistory).toInstant().truncatedTo(ChronoUnit.SECONDS);
    }

    private static <T> T await(Consumer<ResponseCallback<T>> request) throws IOException, InterruptedException {
        try {
            return Answers.ask(request).get();
        } catch (ExecutionException e) {
            throw new IOException(
                    "the member does not answer: "
                            + Objects.requireNonNull(e.getCause()).getMessage(),
                    e);
        }
    }
}

package io.garboard.backup;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * The backups of one Raft log, and the chains that they form. A chain is a full backup and the change files that follow
 * it without a gap. Immutable.
 *
 * @param timeline the latest one, which identifies the history
 * @param files in log order
 */
public record BackupHistory(String timeline, List<BackupFile> files, List<Proof> proofs) {
    /** The newest file. There must be one. */
    public BackupFile last() {
        return end(files);
    }

    static BackupFile end(List<BackupFile> chain) {
        return chain.get(chain.size() - 1);
    }

    BackupHistory only(Predicate<BackupFile> wanted) {
        return new BackupHistory(timeline, files.stream().filter(wanted).toList(), proofs);
    }

    /** Without the proofs that are dated after {@code now}. */
    BackupHistory provenBy(Instant now) {
        return new BackupHistory(
                timeline,
                files,
                proofs.stream()
                        .filter(proof -> !ClockOrder.isAhead(proof.time(), now))
                        .toList());
    }

    Optional<BackupFile> lastFull(Predicate<BackupFile> wanted) {
        return files.stream().filter(BackupFile::isFull).filter(wanted).reduce((first, second) -> second);
    }

    /** The latest self-test of a chain that starts with this file. */
    Optional<Proof> proofOf(BackupFile full) {
        return proofs.stream().filter(proof -> proof.isOf(full)).reduce((first, second) -> second);
    }

    /** The self-test whose keyring this full backup needs: its own, or the last before it. A change of keys causes a new one. */
    Optional<Proof> keyringOf(BackupFile full) {
        return proofOf(full).or(() -> proofs.stream()
                .filter(proof -> full.isFull() && proof.index() <= full.index())
                .reduce((first, second) -> second));
    }

    /** The latest self-test whose chain is still in the store. */
    public Optional<Proof> newestProof() {
        return IntStream.range(0, proofs.size())
                .mapToObj(age -> proofs.get(proofs.size() - 1 - age))
                .filter(proof -> !chainOf(proof).isEmpty())
                .findFirst();
    }

    /** The files that a self-test restored; empty if some are gone. */
    List<BackupFile> chainOf(Proof proof) {
        return only(file -> !file.isFull() || proof.isOf(file)).chainTo(proof.revision());
    }

    /** The chain from the newest full backup on, as far as it goes; empty if there is none. */
    public List<BackupFile> newestChain() {
        return lastFull(file -> true).map(full -> chain(full, Long.MAX_VALUE)).orElse(List.of());
    }

    /** The chain to the last state with this revision. Its last file may go beyond it. Empty if none reaches it. */
    List<BackupFile> chainTo(long revision) {
        return lastFull(full -> full.revision() <= revision)
                .map(full -> chain(full, revision))
                .filter(chain -> end(chain).revision() >= revision)
                .orElse(List.of());
    }

    /** The chains that together cover all that can be restored, oldest first. */
    List<List<BackupFile>> chains() {
        List<List<BackupFile>> chains = new ArrayList<>();
        long reached = -1;
        for (BackupFile file : files) {
            if (file.isFull() && file.index() > reached) {
                List<BackupFile> chain = chain(file, Long.MAX_VALUE);
                chains.add(chain);
                reached = end(chain).index();
            }
        }
        return chains;
    }

    /** Every file holds all unversioned tables, so only missing revisions make a gap. So does a second keyring. */
    private List<BackupFile> chain(BackupFile full, long revision) {
        List<BackupFile> chain = new ArrayList<>(List.of(full));
        String keyring = full.keys().keyring();
        for (BackupFile file : files) {
            BackupFile end = end(chain);
            if (file.isFull() || file.index() <= end.index() || file.after() > end.revision()) {
                continue;
            }
            String next = file.keys().keyring();
            boolean isReached = end.revision() >= revision && file.revision() > revision;
            if (isReached || (!keyring.isEmpty() && !next.isEmpty() && !next.equals(keyring))) {
                break;
            }
            keyring = next.isEmpty() ? keyring : next;
            chain.add(file);
        }
        return chain;
    }

    /** For an operator who has to choose. */
    public String describe() {
        return "timeline " + timeline + " of cluster "
                + Long.toHexString(last().history().clusterId()) + ", started "
                + last().history().begin() + ", last revision " + last().revision() + " at " + last().time();
    }
}

package io.garboard.core.node;

import io.garboard.core.datadir.Markers;
import io.garboard.core.node.StateMachine.CommittedEntry;
import io.garboard.core.raft.Entry;
import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.HardState;
import io.garboard.core.raft.LogPosition;
import io.garboard.core.wal.WriteAheadLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * Bumps the revision of an only voter that may have lost writes, before its node starts: applies the whole WAL, bumps,
 * and starts a new WAL. No entry describes the bump, so other members get it in a snapshot, whatever their release.
 *
 * <p>The {@code outrun} marker is set before the evidence of the loss is repaired, and cleared last. So a kill at any
 * point leads to another attempt, and a later start to none.
 */
record SoloBump(Markers.Wal markers, StateMachine machine) {

    private static final long BATCH_BYTES = 1 << 20;

    void setDue() throws IOException {
        if (machine.bumpsRevision()) {
            markers.setOutrun(true);
        }
    }

    /** The WAL must continue the state machine. */
    void runIfDue(WriteAheadLog log, long memberId) throws IOException {
        if (!machine.bumpsRevision() || !markers.isOutrun()) {
            return;
        }
        applyCommitted(log);
        if (isOnlyVoter(memberId)) {
            // Commits the rest of the WAL. The bump needs a position of its own, which no learner has reached.
            long term = Math.max(log.hardState().term(), log.term(log.lastIndex())) + 1;
            long index = log.lastIndex() + 1;
            log.append(
                    List.of(new Entry(index, term, EntryType.NORMAL, new byte[0])),
                    new HardState(term, 0, index),
                    true);
            applyCommitted(log);
        }
        // With another voter, no acknowledged write is lost.
        if (isOnlyVoter(memberId)) {
            machine.bumpRevision();
            machine.sync();
            LogPosition applied = machine.applied();
            log.reset(applied, log.hardState());
        }
        markers.setOutrun(false);
    }

    private boolean isOnlyVoter(long memberId) {
        return machine.membership().voters().size() == 1 && machine.membership().isVoter(memberId);
    }

    private void applyCommitted(WriteAheadLog log) throws IOException {
        long last = log.hardState().commitIndex();
        try {
            while (machine.applied().index() < last) {
                List<CommittedEntry> batch = log.entries(machine.applied().index() + 1, last, BATCH_BYTES).stream()
                        .map(entry -> new CommittedEntry(entry, null))
                        .toList();
                if (machine.apply(batch) == 0) {
                    machine.sync();
                }
            }
        } catch (UncheckedIOException | IllegalStateException e) {
            throw new IOException("cannot apply the WAL: " + e.getMessage(), e);
        }
    }
}

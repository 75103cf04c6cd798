package io.garboard.core.raft;

import io.garboard.core.raft.Message.AppendResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The work that the caller of {@link RaftCore} must do, in this order.
 *
 * <ol>
 *   <li>Send {@code messages}, before or during the disk write.
 *   <li>Append {@code entries} and {@code hardState} to the WAL, and fsync if {@code mustSync}.
 *   <li>Report what is fsynced with {@link RaftCore#persisted} and {@link RaftCore#persistedCommit}.
 *   <li>Send {@code messagesAfterPersist}.
 *   <li>If there is a {@code snapshot}, install it once all earlier entries are applied, reset the WAL to start after
 *       it, and call {@link RaftCore#snapshotInstalled}. No entries are handed out to apply meanwhile.
 *   <li>Apply {@code committed}, and complete {@code readStates} once their index is applied.
 * </ol>
 *
 * <p>The caller may take the next {@code Ready} before steps 2 to 4 are done, if it keeps them in order.
 *
 * @param entries consecutive entries; if the first replaces an existing entry, the log is truncated there
 * @param hardState null if unchanged
 * @param mustSync whether entries, term or vote are new, lost entries were detected, or a membership change is
 *     committed; a new commit index alone needs no fsync
 * @param holdsMessages whether later messages must also wait for this hard state, if {@link Message#needsDurableState}
 * @param snapshot null if there is none to install
 * @param needSnapshot the members that need entries which this leader no longer has; each is reported once per attempt
 * @param committed consecutive entries, each returned once; on a majority's disks, but maybe not on this member's
 */
public record Ready(
        List<Message> messages,
        List<Entry> entries,
        @Nullable HardState hardState,
        boolean mustSync,
        boolean holdsMessages,
        List<Message> messagesAfterPersist,
        @Nullable SnapshotInstall snapshot,
        List<Long> needSnapshot,
        List<Entry> committed,
        List<ReadState> readStates) {

    /**
     * The result of a read index request (Raft thesis, section 6.4).
     *
     * @param context identifies the request
     * @param index once this is applied, a read sees everything that was committed when the request was made
     */
    public record ReadState(long context, long index) {}

    /** A snapshot that is to replace the log and the state. The components describe its last entry. */
    public record SnapshotInstall(long index, long term, Membership membership) {}

    /**
     * Collects output for the next {@link Ready}, and remembers the last hard state handed out, to decide which
     * messages must wait for the fsync. Confined to the thread of {@link RaftCore}.
     *
     * <p>If the term or vote changed, all messages go into {@link Ready#messagesAfterPersist}, since a crash could
     * still undo the change. An acknowledgment of entries ({@link Message#needsDurableLog}) always goes there.
     */
    static final class Builder {

        private List<Message> messages = new ArrayList<>();
        private List<ReadState> readStates = new ArrayList<>();
        private List<Long> needSnapshot = new ArrayList<>();
        private HardState taken;

        Builder(HardState onDisk) {
            this.taken = onDisk;
        }

        void send(Message message) {
            messages.add(message);
        }

        /** Queues an acknowledgment of entries. It replaces the last queued message if it makes that redundant. */
        void acknowledge(AppendResponse response) {
            int last = messages.size() - 1;
            if (last >= 0 && messages.get(last) instanceof AppendResponse before && response.includes(before)) {
                messages.set(last, response);
            } else {
                messages.add(response);
            }
        }

        void readReady(ReadState state) {
            readStates.add(state);
        }

        void needSnapshot(long memberId) {
            needSnapshot.add(memberId);
        }

        boolean isEmpty() {
            return messages.isEmpty() && readStates.isEmpty() && needSnapshot.isEmpty();
        }

        /** Returns whether this hard state differs from the last one that a {@link Ready} carried. */
        boolean isNew(long term, long votedFor, long commitIndex, LogPosition missing) {
            return term != taken.term()
                    || votedFor != taken.votedFor()
                    || commitIndex != taken.commitIndex()
                    || !missing.equals(taken.missing());
        }

        /**
         * Builds a {@link Ready} from the collected output and the arguments, and resets this builder.
         *
         * @param changesMembership whether a membership change is committed but not applied. The commit is then fsynced
         *     before it is announced: a removed member stops, and members that forgot its removal in a crash would wait
         *     for its vote forever
         */
        Ready take(
                HardState now,
                boolean changesMembership,
                List<Entry> entries,
                @Nullable SnapshotInstall snapshot,
                List<Entry> committed) {
            boolean mustSyncState =
                    now.mustSyncAfter(taken) || (changesMembership && now.commitIndex() != taken.commitIndex());
            List<Message> early = new ArrayList<>();
            List<Message> late = new ArrayList<>();
            for (Message message : messages) {
                // A new term or a vote must not be announced while a crash could still undo it.
                (mustSyncState || message.needsDurableLog() ? late : early).add(message);
            }
            Ready ready = new Ready(
                    early,
                    entries,
                    now.equals(taken) ? null : now,
                    mustSyncState || !entries.isEmpty(),
                    mustSyncState,
                    late,
                    snapshot,
                    needSnapshot,
                    committed,
                    readStates);
            taken = now;
            messages = new ArrayList<>();
            readStates = new ArrayList<>();
            needSnapshot = new ArrayList<>();
            return ready;
        }
    }
}

package io.garboard.core.raft;

import io.garboard.core.raft.Message.AppendResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the core's driver is to do now. In this order:
 *
 * <ol>
 *   <li>send {@code messages} (now, or while the disk works);
 *   <li>append {@code entries} and {@code hardState} to the log and, if {@code mustForce}, force it;
 *   <li>tell the core ({@link RaftCore#persisted});
 *   <li>send {@code messagesAfterPersist};
 *   <li>if there is a {@code snapshot}: when everything handed out before is applied, install it; then let the log begin
 *       after it, and tell the core ({@link RaftCore#installed}). Nothing is committed meanwhile;
 *   <li>apply {@code committed}; answer {@code readStates} once their index is applied.
 * </ol>
 *
 * <p>A driver may take further ones before steps 2 to 4 are done, if it keeps their order.
 *
 * @param entries ascending, without gaps; the first may replace an entry of the log, which then ends before it
 * @param hardState null if it is as it was
 * @param mustForce whether entries, term or vote are new, or a change of membership is committed; another commit index alone
 *     need not be forced
 * @param holdsMessages whether later messages too must wait for this hard state, if they {@link Message#needsDurableState}
 * @param snapshot null if there is none to install
 * @param needSnapshot the members that this leader has no entries for any more, each once
 * @param committed ascending, without gaps, each given out once; on a majority's disks, but maybe not on this member's
 */
public record Ready(
        List<Message> messages,
        List<Entry> entries,
        @Nullable HardState hardState,
        boolean mustForce,
        boolean holdsMessages,
        List<Message> messagesAfterPersist,
        @Nullable SnapshotInstall snapshot,
        List<Long> needSnapshot,
        List<Entry> committed,
        List<ReadState> readStates) {

    /**
     * The answer to a read index request (the thesis, section 6.4).
     *
     * @param context which request
     * @param index once this is applied, a read sees everything that was committed when the request was made
     */
    public record ReadState(long context, long index) {}

    /**
     * A snapshot that is to take the place of the log and the state.
     *
     * @param index the last entry that is in it, with its term and the membership as of it
     */
    public record SnapshotInstall(long index, long term, Membership membership) {}

    /**
     * What the core has to say and has not handed out yet, and what of the hard state it has handed out: so it knows which
     * message may leave at once and which has to wait for the disk.
     *
     * <p>Confined to the core's thread. Invariant: no message leaves before that of which it speaks could survive a crash.
     * Whatever was said in a step in which term or vote changed waits for them; an answer that vouches for entries ({@link
     * Message#needsDurableLog}) always waits.
     */
    static final class Builder {

        private List<Message> messages = new ArrayList<>();
        private List<ReadState> readStates = new ArrayList<>();
        private List<Long> needSnapshot = new ArrayList<>();
        private HardState taken;

        /** @param onDisk the hard state that needs not be handed out */
        Builder(HardState onDisk) {
            this.taken = onDisk;
        }

        void send(Message message) {
            messages.add(message);
        }

        /** Acknowledges entries; what is acknowledged with more in the same step needs no message of its own. */
        void acknowledge(AppendResponse answer) {
            int last = messages.size() - 1;
            if (last >= 0 && messages.get(last) instanceof AppendResponse before && answer.includes(before)) {
                messages.set(last, answer);
            } else {
                messages.add(answer);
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

        /** Whether the hard state differs from the one that was handed out last. */
        boolean isNew(long term, long votedFor, long commitIndex, LogPosition missing) {
            return term != taken.term()
                    || votedFor != taken.votedFor()
                    || commitIndex != taken.commitIndex()
                    || !missing.equals(taken.missing());
        }

        /**
         * Hands out everything, with what the log and the core have to add.
         *
         * @param changesMembership whether a change of membership is committed that has not taken effect. Nobody hears of it
         *     before this member remembers it: a removed member stops, and its vote would be missed for ever by those that
         *     forgot that they do not need it
         */
        Ready take(
                HardState now,
                boolean changesMembership,
                List<Entry> entries,
                @Nullable SnapshotInstall snapshot,
                List<Entry> committed) {
            boolean mustForceState =
                    now.mustForceAfter(taken) || (changesMembership && now.commitIndex() != taken.commitIndex());
            List<Message> early = new ArrayList<>();
            List<Message> late = new ArrayList<>();
            for (Message message : messages) {
                // A message of a new term, or a vote, must not be heard of if a crash could still undo it.
                (mustForceState || message.needsDurableLog() ? late : early).add(message);
            }
            Ready ready = new Ready(
                    early,
                    entries,
                    now.equals(taken) ? null : now,
                    mustForceState || !entries.isEmpty(),
                    mustForceState,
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

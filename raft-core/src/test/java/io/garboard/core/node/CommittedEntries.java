package io.garboard.core.node;

import io.garboard.core.node.StateMachine.CommittedEntry;
import io.garboard.core.raft.Entry;
import io.garboard.core.raft.EntryType;
import java.util.List;

/** Entries as the raft loop hands them to a state machine. */
public final class CommittedEntries {

    private CommittedEntries() {}

    /** On the member that proposed them, where their callers wait. */
    public static CommittedEntry awaited(long index, long term, List<Proposal> proposals) {
        return new CommittedEntry(entry(index, term, proposals), proposals);
    }

    /** On any other member, and when the log is replayed. */
    public static CommittedEntry replayed(long index, long term, List<Proposal> proposals) {
        return new CommittedEntry(entry(index, term, proposals), null);
    }

    private static Entry entry(long index, long term, List<Proposal> proposals) {
        int bytes = proposals.stream().mapToInt(ProposalGroup::sizeOf).sum();
        ProposalGroup group =
                new ProposalGroup(EntryType.NORMAL, new ProposalGroup.GroupId(1, 2, index), term, 0, bytes, proposals);
        return new Entry(index, term, EntryType.NORMAL, group.encode());
    }
}

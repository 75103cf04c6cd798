package io.garboard.core.node;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.garboard.core.error.EtcdError;
import io.garboard.core.node.StateMachine.CommittedEntry;
import io.garboard.core.raft.EntryType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Proposals of one member that form one log entry, and are committed or lost together. The entry's data, big-endian
 * (offset, length, field):
 *
 * <pre>
 *  0  1  format, 1
 *  1  8  member id of the proposer
 *  9  8  its incarnation
 * 17  8  sequence number of the group
 * 25     the commands, each prefixed with its length as a varint; in a CONFIG entry only the change
 * </pre>
 * The entry with which a leader starts its term has no data, and so no commands.
 *
 * @param term the term of the proposal; the group is appended in that term or not at all
 * @param tick the tick of the first attempt
 * @param bytes the size of the commands, including their length prefixes
 */
record ProposalGroup(EntryType type, GroupId groupId, long term, long tick, int bytes, List<Proposal> proposals) {

    static final int HEADER_BYTES = 25;

    private static final byte FORMAT = 1;

    /**
     * Identifies a group and the process that proposed it.
     *
     * @param memberId 0 for entries that no caller waits for, such as bootstrap entries
     * @param incarnation random at each startup, so that a member does not match groups from before its restart
     * @param sequence numbers the groups of one incarnation, ascending from a random start
     */
    record GroupId(long memberId, long incarnation, long sequence) {

        static final GroupId NONE = new GroupId(0, 0, 0);
    }

    /** Returns the proposing process's random id from an entry's data, or 0 if the data has no header. */
    static long incarnationIn(byte[] data) {
        return data.length < HEADER_BYTES ? 0 : ByteBuffer.wrap(data).getLong(1 + Long.BYTES);
    }

    /** Returns the encoded size of a command, including its length prefix. */
    static int sizeOf(Proposal command) {
        int size = command.encodedSize();
        return CodedOutputStream.computeUInt32SizeNoTag(size) + size;
    }

    byte[] encode() {
        byte[] data = allocateWithHeader(groupId, bytes);
        CodedOutputStream output = CodedOutputStream.newInstance(data, HEADER_BYTES, bytes);
        try {
            for (Proposal proposal : proposals) {
                if (type == EntryType.NORMAL) {
                    output.writeUInt32NoTag(proposal.encodedSize());
                }
                proposal.encode(output);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("a proposal wrote more than its size", e);
        }
        output.checkNoSpaceLeft();
        return data;
    }

    /** Encodes a membership change as the data of a CONFIG entry that no caller waits for. */
    static byte[] encodeChange(byte[] change) {
        byte[] data = allocateWithHeader(GroupId.NONE, change.length);
        System.arraycopy(change, 0, data, HEADER_BYTES, change.length);
        return data;
    }

    static byte[] decodeChange(byte[] data) {
        return Arrays.copyOfRange(data, Math.min(HEADER_BYTES, data.length), data.length);
    }

    /** Encodes one command as the data of an entry that no caller waits for. */
    static byte[] encodeCommand(byte[] command) {
        int bytes = CodedOutputStream.computeByteArraySizeNoTag(command);
        byte[] data = allocateWithHeader(GroupId.NONE, bytes);
        try {
            CodedOutputStream.newInstance(data, HEADER_BYTES, bytes).writeByteArrayNoTag(command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return data;
    }

    private static byte[] allocateWithHeader(GroupId groupId, int bytes) {
        byte[] data = new byte[HEADER_BYTES + bytes];
        ByteBuffer header = ByteBuffer.wrap(data);
        header.put(FORMAT)
                .putLong(groupId.memberId())
                .putLong(groupId.incarnation())
                .putLong(groupId.sequence());
        return data;
    }

    /** Returns the group id in an entry's data, or {@link GroupId#NONE} if the data is empty. */
    static GroupId groupIdOf(byte[] data) {
        if (data.length == 0) {
            return GroupId.NONE;
        }
        checkFormat(data);
        ByteBuffer header = ByteBuffer.wrap(data);
        return new GroupId(header.getLong(1), header.getLong(9), header.getLong(17));
    }

    /** Extracts the membership change from the data of a CONFIG entry. */
    static byte[] changeIn(byte[] data) {
        checkFormat(data);
        return Arrays.copyOfRange(data, HEADER_BYTES, data.length);
    }

    /** Visits the commands in the data of a NORMAL entry, in order. */
    static void forEachCommand(byte[] data, CommittedEntry.CommandVisitor visitor) {
        if (data.length == 0) {
            return;
        }
        checkFormat(data);
        CodedInputStream input = CodedInputStream.newInstance(data, HEADER_BYTES, data.length - HEADER_BYTES);
        try {
            while (!input.isAtEnd()) {
                int length = input.readRawVarint32();
                int offset = HEADER_BYTES + input.getTotalBytesRead();
                input.skipRawBytes(length);
                visitor.visit(data, offset, length);
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("the data ends within a command", e);
        }
    }

    private static void checkFormat(byte[] data) {
        if (data.length < HEADER_BYTES || data[0] != FORMAT) {
            throw new IllegalArgumentException(
                    "the WAL contains an entry of a format that this version does not know: start the"
                            + " version that wrote it");
        }
    }

    /**
     * Tracks this member's appended or forwarded groups until they have an outcome. Confined to the Raft loop.
     *
     * <p>Sequence numbers and terms ascend. A group is appended only in the term in which it was proposed, and one
     * member's groups of one type are appended in order. So once a later group of that type, or an entry of a later
     * term, is committed, an earlier uncommitted group never will be.
     */
    static final class Inflight {

        interface Failure {
            void fail(ProposalGroup group, EtcdError error);
        }

        /** A group that will certainly not be committed, and so is safe to retry. */
        private record Dropped(ProposalGroup group, long tick) {}

        private final Failure failure;
        private final ArrayDeque<ProposalGroup> groups = new ArrayDeque<>();
        private final ArrayDeque<Dropped> dropped = new ArrayDeque<>();
        private long bytes;
        private long unknownUpTo = Long.MIN_VALUE;

        Inflight(Failure failure) {
            this.failure = failure;
        }

        /** Returns the total size of the groups that may still be committed, excluding those waiting for a retry. */
        long bytes() {
            return bytes;
        }

        /** Counts the in-flight command groups first proposed at {@code tick} or later, up to {@code max}. */
        int countSince(long tick, int max) {
            int count = 0;
            for (Iterator<ProposalGroup> i = groups.descendingIterator(); count < max && i.hasNext(); ) {
                ProposalGroup group = i.next();
                if (group.tick() < tick) {
                    break;
                }
                count += group.type() == EntryType.NORMAL ? 1 : 0;
            }
            return count;
        }

        void add(ProposalGroup group) {
            groups.addLast(group);
            bytes += group.bytes();
        }

        /**
         * Records the commit of one of this process's groups. Returns its proposals, or null if they no longer wait.
         */
        @Nullable
        List<Proposal> committed(EntryType type, long sequence, long term) {
            for (Iterator<ProposalGroup> i = groups.iterator(); i.hasNext(); ) {
                ProposalGroup group = i.next();
                if (group.groupId().sequence() > sequence) {
                    return null;
                }
                if (group.type() == type) {
                    remove(i, group);
                    if (group.groupId().sequence() == sequence && group.term() == term) {
                        return group.proposals();
                    }
                    retryOrFail(group);
                }
            }
            return null;
        }

        /** Handles a committed entry of this term: groups still pending from earlier terms can no longer commit. */
        void termCommitted(long term) {
            while (!groups.isEmpty() && groups.getFirst().term() < term) {
                ProposalGroup group = groups.removeFirst();
                bytes -= group.bytes();
                retryOrFail(group);
            }
        }

        /** Records that a snapshot may include the groups up to this sequence number; see {@link #retryOrFail}. */
        void unknownUpTo(long sequence) {
            unknownUpTo = sequence;
        }

        /**
         * Retries a group that can no longer be committed. Fails it instead if a snapshot may include it, or if it is a
         * membership change, whose checks are out of date.
         */
        private void retryOrFail(ProposalGroup group) {
            if (group.type() == EntryType.NORMAL && group.groupId().sequence() > unknownUpTo) {
                dropped.addLast(new Dropped(group, Long.MIN_VALUE));
            } else {
                failure.fail(group, EtcdError.LEADER_CHANGED);
            }
        }

        /** Schedules a pending group's retry, since the leader of {@code term} will never append it. */
        void dropped(long sequence, long term, long tick) {
            for (Iterator<ProposalGroup> i = groups.iterator(); i.hasNext(); ) {
                ProposalGroup group = i.next();
                if (group.groupId().sequence() == sequence && group.term() == term) {
                    remove(i, group);
                    dropped.addLast(new Dropped(group, tick));
                    return;
                }
            }
        }

        /**
         * Returns the next group to retry; null if there is none, or if it was dropped in the current tick and term.
         */
        @Nullable
        ProposalGroup nextDropped(long tick, long term) {
            Dropped first = dropped.peekFirst();
            // Wait for the next tick before retrying with the leader that dropped the group.
            return first != null && (first.tick < tick || first.group.term() != term) ? first.group : null;
        }

        /** Removes the group that {@link #nextDropped} returned. */
        void removeDropped() {
            dropped.removeFirst();
        }

        /** Fails the groups first proposed before {@code tick}. They may still be committed. */
        void expire(long tick, Function<ProposalGroup, EtcdError> error) {
            for (Iterator<ProposalGroup> i = groups.iterator(); i.hasNext(); ) {
                ProposalGroup group = i.next();
                if (group.tick() < tick) {
                    remove(i, group);
                    failure.fail(group, error.apply(group));
                }
            }
            dropped.removeIf(waiting -> {
                boolean late = waiting.group.tick() < tick;
                if (late) {
                    failure.fail(waiting.group, error.apply(waiting.group));
                }
                return late;
            });
        }

        void failAll(EtcdError error) {
            groups.forEach(group -> failure.fail(group, error));
            groups.clear();
            bytes = 0;
            dropped.forEach(waiting -> failure.fail(waiting.group, error));
            dropped.clear();
        }

        private void remove(Iterator<ProposalGroup> place, ProposalGroup group) {
            place.remove();
            bytes -= group.bytes();
        }
    }
}

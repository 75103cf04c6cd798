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
 * Proposals of one member that go into the log as one entry, and share their fate. The entry's data, big-endian:
 *
 * <pre>
 *  0  1  format, 1
 *  1  8  member id of the origin
 *  9  8  its incarnation
 * 17  8  sequence number of the group
 * 25     the commands, each one's length as a varint before it; in a CONFIG entry the change alone
 * </pre>
 *
 * An entry without data has no commands: the one a leader opens its term with.
 *
 * @param term in which it was proposed: it goes into an entry of that term or nowhere
 * @param tick when the first attempt was made
 * @param bytes of the commands, their lengths included
 */
record ProposalGroup(EntryType type, Origin origin, long term, long tick, int bytes, List<Proposal> proposals) {

    static final int HEADER_BYTES = 25;

    private static final byte FORMAT = 1;

    /**
     * Who proposed what is in an entry.
     *
     * @param memberId 0 for the entries that found a cluster: nobody waits for them
     * @param incarnation drawn at random at each start of the member, so that it takes no group of an earlier life for
     *     its own
     * @param sequence numbers the groups of one incarnation, ascending from a start that is drawn at random as well
     */
    record Origin(long memberId, long incarnation, long sequence) {

        static final Origin NOBODY = new Origin(0, 0, 0);
    }

    /** 0 if the data has no header. */
    static long incarnationIn(byte[] data) {
        return data.length < HEADER_BYTES ? 0 : ByteBuffer.wrap(data).getLong(1 + Long.BYTES);
    }

    /** How many bytes one command takes, its length included. */
    static int sizeOf(Proposal command) {
        int size = command.encodedSize();
        return CodedOutputStream.computeUInt32SizeNoTag(size) + size;
    }

    /** The data of an entry with these proposals. */
    byte[] encode() {
        byte[] data = begin(origin, bytes);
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

    /** The data of a CONFIG entry that nobody waits for. */
    static byte[] encodeChange(byte[] change) {
        byte[] data = begin(Origin.NOBODY, change.length);
        System.arraycopy(change, 0, data, HEADER_BYTES, change.length);
        return data;
    }

    /** The data of an entry with one command that nobody waits for. */
    static byte[] encodeCommand(byte[] command) {
        int bytes = CodedOutputStream.computeByteArraySizeNoTag(command);
        byte[] data = begin(Origin.NOBODY, bytes);
        try {
            CodedOutputStream.newInstance(data, HEADER_BYTES, bytes).writeByteArrayNoTag(command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return data;
    }

    private static byte[] begin(Origin origin, int bytes) {
        byte[] data = new byte[HEADER_BYTES + bytes];
        ByteBuffer header = ByteBuffer.wrap(data);
        header.put(FORMAT)
                .putLong(origin.memberId())
                .putLong(origin.incarnation())
                .putLong(origin.sequence());
        return data;
    }

    /** Who proposed what is in an entry with this data; nobody if there is none. */
    static Origin originOf(byte[] data) {
        if (data.length == 0) {
            return Origin.NOBODY;
        }
        checkFormat(data);
        ByteBuffer header = ByteBuffer.wrap(data);
        return new Origin(header.getLong(1), header.getLong(9), header.getLong(17));
    }

    /** See {@link CommittedEntry#change}. */
    static byte[] changeIn(byte[] data) {
        checkFormat(data);
        return Arrays.copyOfRange(data, HEADER_BYTES, data.length);
    }

    /** See {@link CommittedEntry#forEachCommand}. */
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
     * This member's groups that are in the log or on their way to the leader, with no outcome yet. Confined to the raft
     * loop.
     *
     * <p>Sequence numbers and terms ascend. A group goes into an entry of the term it was proposed in or nowhere, and
     * the groups of a member that are of one type go into the log in their order. So a committed group, or a committed
     * entry of a later term, ends those that should have come before it.
     */
    static final class Inflight {

        /** Ends the proposals of a group with an error. */
        interface Failure {
            void fail(ProposalGroup group, EtcdError error);
        }

        /** A group that a leader has certainly not taken. */
        private record Dropped(ProposalGroup group, long tick) {}

        private final Failure failure;
        private final ArrayDeque<ProposalGroup> groups = new ArrayDeque<>();
        private final ArrayDeque<Dropped> dropped = new ArrayDeque<>();
        private long bytes;
        private long unknownUpTo = Long.MIN_VALUE;

        Inflight(Failure failure) {
            this.failure = failure;
        }

        /** Of those that may have been taken. */
        long bytes() {
            return bytes;
        }

        /** How many groups of commands were proposed at {@code tick} or later, as far as {@code max}. */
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

        // ---- outcomes ----

        /**
         * A group of this incarnation is committed in an entry of this type and term: returns its proposals if they still
         * wait.
         */
        @Nullable
        List<Proposal> committed(EntryType type, long sequence, long term) {
            for (Iterator<ProposalGroup> i = groups.iterator(); i.hasNext(); ) {
                ProposalGroup group = i.next();
                if (group.origin().sequence() > sequence) {
                    return null;
                }
                if (group.type() == type) {
                    remove(i, group);
                    if (group.origin().sequence() == sequence && group.term() == term) {
                        return group.proposals();
                    }
                    overtaken(group);
                }
            }
            return null;
        }

        /** An entry of this term is committed: what was proposed in an earlier one and is not before it will never be. */
        void termCommitted(long term) {
            while (!groups.isEmpty() && groups.getFirst().term() < term) {
                ProposalGroup group = groups.removeFirst();
                bytes -= group.bytes();
                overtaken(group);
            }
        }

        /** Groups up to this sequence number may have been committed unseen. */
        void unknownUpTo(long sequence) {
            unknownUpTo = sequence;
        }

        /** It cannot be committed from now on. A change of membership is not repeated: its checks are out of date. */
        private void overtaken(ProposalGroup group) {
            if (group.type() == EntryType.NORMAL && group.origin().sequence() > unknownUpTo) {
                dropped.addLast(new Dropped(group, Long.MIN_VALUE));
            } else {
                failure.fail(group, EtcdError.LEADER_CHANGED);
            }
        }

        /** The leader of {@code term} has not taken a group and never will; ignored if it has its outcome already. */
        void dropped(long sequence, long term, long tick) {
            for (Iterator<ProposalGroup> i = groups.iterator(); i.hasNext(); ) {
                ProposalGroup group = i.next();
                if (group.origin().sequence() == sequence && group.term() == term) {
                    remove(i, group);
                    dropped.addLast(new Dropped(group, tick));
                    return;
                }
            }
        }

        /**
         * The next group that is to be proposed anew; null if there is none, or if it was dropped in this very tick and
         * term.
         */
        @Nullable
        ProposalGroup nextDropped(long tick, long term) {
            Dropped first = dropped.peekFirst();
            // The leader that dropped it is not asked again at once.
            return first != null && (first.tick < tick || first.group.term() != term) ? first.group : null;
        }

        /** Takes out what {@link #nextDropped} returned. */
        void removeDropped() {
            dropped.removeFirst();
        }

        /** Ends those that have waited since before {@code tick}. They may still be committed. */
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

package io.garboard.core.peer;

import io.garboard.core.raft.Entry;
import io.garboard.core.raft.EntryType;
import io.garboard.core.raft.Message;
import io.garboard.core.raft.Message.AppendRequest;
import io.garboard.core.raft.Message.AppendResponse;
import io.garboard.core.raft.Message.CommitNotice;
import io.garboard.core.raft.Message.HeartbeatRequest;
import io.garboard.core.raft.Message.HeartbeatResponse;
import io.garboard.core.raft.Message.ProposalDropped;
import io.garboard.core.raft.Message.ProposeRequest;
import io.garboard.core.raft.Message.ReadIndexRequest;
import io.garboard.core.raft.Message.ReadIndexResponse;
import io.garboard.core.raft.Message.TimeoutNow;
import io.garboard.core.raft.Message.VoteRequest;
import io.garboard.core.raft.Message.VoteResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * Decodes the messages that {@link MessageWriter} encodes. The input is untrusted: no field may extend beyond the
 * message, or request more memory than the message's size. Entry data is copied once. Confined to one thread.
 */
public final class MessageReader {

    /**
     * The bytes of one message, in big-endian order. The network implements this over its own buffers, to avoid a copy.
     * Callers must not read beyond {@link #remaining}.
     */
    public interface Source {

        int remaining();

        byte readByte();

        int readInt();

        long readLong();

        /** Fills the whole array. */
        void readBytes(byte[] target);
    }

    /** The encoded size of an entry without data: its term, type and length. */
    private static final int ENTRY_MIN_BYTES = Long.BYTES + 1 + Integer.BYTES;

    private final long from;
    private final long to;

    /** Creates a reader for one connection. The sender's ID comes from the connection, so no message can forge it. */
    public MessageReader(long from, long to) {
        this.from = from;
        this.to = to;
    }

    /**
     * Reads one message.
     *
     * @throws MalformedMessageException unless the source holds exactly one valid message
     */
    public Message read(Source source) throws MalformedMessageException {
        try {
            Fields in = new Fields(source);
            Message message = read(in, in.oneByte());
            if (source.remaining() != 0) {
                throw new MalformedMessageException(source.remaining() + " trailing bytes after a message");
            }
            return message;
        } catch (IllegalArgumentException e) {
            throw new MalformedMessageException(String.valueOf(e.getMessage()));
        }
    }

    private Message read(Fields in, int kind) throws MalformedMessageException {
        long term = in.termOrIndex();
        return switch (kind) {
            case MessageWriter.VOTE_REQUEST ->
                new VoteRequest(from, to, term, in.flag(), in.termOrIndex(), in.termOrIndex(), in.flag());
            case MessageWriter.VOTE_RESPONSE -> new VoteResponse(from, to, term, in.flag(), in.flag());
            case MessageWriter.APPEND_REQUEST -> append(in, term);
            case MessageWriter.APPEND_RESPONSE ->
                new AppendResponse(
                        from, to, term, in.flag(), in.termOrIndex(), in.termOrIndex(), in.termOrIndex(), in.flag());
            case MessageWriter.COMMIT_NOTICE -> new CommitNotice(from, to, term, in.termOrIndex(), in.termOrIndex());
            case MessageWriter.HEARTBEAT_REQUEST ->
                new HeartbeatRequest(from, to, term, in.termOrIndex(), in.anyLong());
            case MessageWriter.HEARTBEAT_RESPONSE -> new HeartbeatResponse(from, to, term, in.anyLong());
            case MessageWriter.READ_INDEX_REQUEST -> new ReadIndexRequest(from, to, term, in.anyLong());
            case MessageWriter.READ_INDEX_RESPONSE ->
                new ReadIndexResponse(from, to, term, in.anyLong(), in.termOrIndex());
            case MessageWriter.TIMEOUT_NOW -> new TimeoutNow(from, to, term);
            case MessageWriter.PROPOSE_REQUEST -> propose(in, term);
            case MessageWriter.PROPOSAL_DROPPED -> new ProposalDropped(from, to, term, in.anyLong());
            default -> throw new MalformedMessageException("message kind: " + kind);
        };
    }

    private ProposeRequest propose(Fields in, long term) throws MalformedMessageException {
        long sequence = in.anyLong();
        EntryType type = EntryType.ofCode((byte) in.oneByte());
        return new ProposeRequest(from, to, term, sequence, new Entry(0, 0, type, in.bytes()));
    }

    private AppendRequest append(Fields in, long term) throws MalformedMessageException {
        long previousIndex = in.termOrIndex();
        long previousTerm = in.termOrIndex();
        long commitIndex = in.termOrIndex();
        int count = in.count(ENTRY_MIN_BYTES);
        if (previousIndex > Long.MAX_VALUE - count) {
            throw new MalformedMessageException("previousIndex: " + previousIndex);
        }
        List<Entry> entries = new ArrayList<>(count);
        for (int i = 1; i <= count; i++) {
            long entryTerm = in.termOrIndex();
            EntryType type = EntryType.ofCode((byte) in.oneByte());
            entries.add(new Entry(previousIndex + i, entryTerm, type, in.bytes()));
        }
        return new AppendRequest(from, to, term, previousIndex, previousTerm, entries, commitIndex);
    }

    /** Reads the fields of a message, with bounds checks. */
    private record Fields(Source source) {

        private void requireBytes(int sizeBytes) throws MalformedMessageException {
            if (sizeBytes < 0 || source.remaining() < sizeBytes) {
                throw new MalformedMessageException(
                        "a truncated message has " + source.remaining() + " bytes left (expected: " + sizeBytes + ")");
            }
        }

        int oneByte() throws MalformedMessageException {
            requireBytes(1);
            return source.readByte();
        }

        boolean flag() throws MalformedMessageException {
            int value = oneByte();
            if (value != 0 && value != 1) {
                throw new MalformedMessageException("flag: " + value);
            }
            return value == 1;
        }

        long anyLong() throws MalformedMessageException {
            requireBytes(Long.BYTES);
            return source.readLong();
        }

        /** Reads a term or an index, which must not be negative. */
        long termOrIndex() throws MalformedMessageException {
            long value = anyLong();
            if (value < 0) {
                throw new MalformedMessageException("term or index: " + value);
            }
            return value;
        }

        /** Reads an element count, and checks that the remaining bytes can hold that many elements. */
        int count(int minBytesEach) throws MalformedMessageException {
            requireBytes(Integer.BYTES);
            int count = source.readInt();
            if (count < 0 || count > source.remaining() / minBytesEach) {
                throw new MalformedMessageException("count: " + count);
            }
            return count;
        }

        byte[] bytes() throws MalformedMessageException {
            byte[] bytes = new byte[count(1)];
            source.readBytes(bytes);
            return bytes;
        }
    }
}

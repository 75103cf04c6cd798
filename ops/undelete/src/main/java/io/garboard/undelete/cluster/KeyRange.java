package io.garboard.undelete.cluster;

import com.google.protobuf.ByteString;
import io.garboard.core.service.Ranges;
import io.garboard.etcd.rpc.RangeRequest;
import java.util.Comparator;

/** A range of keys in etcd's form: an empty end means one key, and {@code \0} means no end. */
public record KeyRange(ByteString start, ByteString end) {
    public static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

    private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

    public static KeyRange single(ByteString key) {
        return new KeyRange(key, ByteString.EMPTY);
    }

    public static KeyRange prefix(ByteString prefix) {
        return new KeyRange(prefix.isEmpty() ? ZERO : prefix, Ranges.prefixEnd(prefix));
    }

    public boolean contains(ByteString key) {
        return end.isEmpty()
                ? key.equals(start)
                : ORDER.compare(key, start) >= 0 && (end.equals(ZERO) || ORDER.compare(key, end) < 0);
    }

    /** Returns the part of this range that follows {@code part}, which must lie within it. */
    public KeyRange after(KeyRange part) {
        return new KeyRange(part.end.isEmpty() ? part.start.concat(ZERO) : part.end, end);
    }

    RangeRequest.Builder request(long revision) {
        return RangeRequest.newBuilder().setKey(start).setRangeEnd(end).setRevision(revision);
    }
}

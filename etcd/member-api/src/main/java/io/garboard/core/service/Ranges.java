package io.garboard.core.service;

import com.google.protobuf.ByteString;
import java.io.IOException;

/** Computes key and revision bounds for range requests. */
public final class Ranges {

    /** Tries a read at a revision. */
    public interface Probe {
        boolean isReadable(long revision) throws IOException;
    }

    private Ranges() {}

    /** Returns the range end for a prefix: the first key after all that have it, or {@code \0} for no end. */
    public static ByteString prefixEnd(ByteString prefix) {
        byte[] end = prefix.toByteArray();
        for (int last = end.length - 1; last >= 0; last--) {
            if (end[last] != -1) {
                end[last]++;
                return ByteString.copyFrom(end, 0, last + 1);
            }
        }
        return ByteString.copyFrom(new byte[1]);
    }

    /** Finds the oldest readable revision between a compacted and a readable one, since etcd does not report it. */
    public static long oldestRevision(long compacted, long readable, Probe probe) throws IOException {
        long low = compacted;
        long high = readable;
        while (high - low > 1) {
            long middle = (low + high) >>> 1;
            if (probe.isReadable(middle)) {
                high = middle;
            } else {
                low = middle;
            }
        }
        return high;
    }
}

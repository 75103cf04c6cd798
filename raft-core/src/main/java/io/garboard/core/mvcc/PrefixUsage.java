package io.garboard.core.mvcc;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;

/** Tracks the size of the live rows under each given prefix. Written by the apply loop, read by any thread. */
final class PrefixUsage {

    private final List<ByteString> prefixes;
    private final byte[][] starts;
    private final AtomicLongArray bytes;

    PrefixUsage(List<ByteString> prefixes, IndexSnapshot index) {
        this.prefixes = List.copyOf(prefixes);
        this.starts = prefixes.stream().map(ByteString::toByteArray).toArray(byte[][]::new);
        this.bytes = new AtomicLongArray(starts.length);
        if (starts.length > 0) {
            index.walk(KeyRange.ALL, true, entry -> {
                add(entry.key(), entry.isLive() ? entry.rowBytes() : 0);
                return true;
            });
        }
    }

    void add(byte[] key, long deltaBytes) {
        for (int i = 0; i < starts.length; i++) {
            int length = starts[i].length;
            if (key.length >= length && Arrays.equals(key, 0, length, starts[i], 0, length)) {
                bytes.addAndGet(i, deltaBytes);
            }
        }
    }

    List<ByteString> prefixes() {
        return prefixes;
    }

    /** Returns the size of the live rows under the prefix, or 0 if the prefix is not tracked. */
    long bytes(ByteString prefix) {
        int at = prefixes.indexOf(prefix);
        return at < 0 ? 0 : bytes.get(at);
    }
}

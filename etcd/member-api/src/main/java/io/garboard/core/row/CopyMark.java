package io.garboard.core.row;

import com.google.protobuf.ByteString;
import java.util.List;

/**
 * The key that marks a cluster as a live copy of another one during a migration. Leases do not expire in a Garboard
 * copy, since the original decides when they end. The value is the original's cluster id; the original has the key too,
 * and is unaffected by it. Deleting the key makes the copy an ordinary cluster, whose leases expire again.
 */
public final class CopyMark {

    public static final ByteString KEY = ByteString.copyFromUtf8("/garboard/copy-of");

    /**
     * Exists only while a migration saves its snapshot. {@link #KEY} stays in the original, and so is also in the
     * snapshots from which it recovers after a disaster. Those must not become copies.
     */
    public static final ByteString SAVING_KEY = ByteString.copyFromUtf8("/garboard/saving-copy");

    /** Both keys, sorted. */
    public static final List<ByteString> KEYS = List.of(KEY, SAVING_KEY);

    private CopyMark() {}

    /** Returns the marker key's value that names the given cluster as the original. */
    public static ByteString valueOf(long clusterId) {
        return ByteString.copyFromUtf8(Long.toHexString(clusterId));
    }
}

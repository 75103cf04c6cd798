package io.garboard.core.mvcc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.garboard.core.mvcc.KeyEntry.RevisionList;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;

/**
 * Encodes consecutive entries of the key index as one row. All numbers are protobuf varints. Each key has
 *
 * <ul>
 *   <li>the length of the prefix that it shares with the previous key of the block, then the rest with its length;
 *   <li>the number of its revisions and, for each, {@code main << 1 | tombstone} less that of the previous one, and sub;
 *   <li>the size of its latest put's row;
 *   <li>its version, 0 if it is deleted; otherwise also its create revision and its lease.
 * </ul>
 */
final class IndexBlock {

    /** The version of the block encoding. A checkpoint of another version is ignored, and all rows are read instead. */
    static final int FORMAT = 2;

    /** The maximum number of revisions per key, because a key's entry is encoded in memory and never split. */
    private static final int REVISIONS_MAX = 1_600_000;

    private static final int VARINT_BYTES_MAX = 10;

    private byte[] bytes = new byte[4096];
    private int size;
    private byte[] lastKey = {};
    private int revisions;

    /** Adds the next entry; returns false, having added nothing, if it has too many revisions. */
    boolean add(KeyEntry entry) {
        long[] list = entry.revisions();
        int count = RevisionList.count(list);
        if (count > REVISIONS_MAX) {
            return false;
        }
        byte[] key = entry.key();
        // Arrays.mismatch returns -1 if the first key is empty. A revision bump writes such a key.
        int shared = Math.max(0, Arrays.mismatch(lastKey, key));
        int room = key.length + VARINT_BYTES_MAX * (7 + 2 * count);
        if (bytes.length - size < room) {
            bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + room));
        }
        CodedOutputStream out = CodedOutputStream.newInstance(bytes, size, room);
        try {
            out.writeUInt32NoTag(shared);
            out.writeUInt32NoTag(key.length - shared);
            out.writeRawBytes(key, shared, key.length - shared);
            out.writeUInt32NoTag(count);
            long previous = 0;
            for (int i = 0; i < count; i++) {
                long word = (RevisionList.main(list, i) << 1) | (RevisionList.isTombstone(list, i) ? 1 : 0);
                out.writeUInt64NoTag(word - previous);
                out.writeUInt64NoTag(RevisionList.sub(list, i));
                previous = word;
            }
            out.writeUInt32NoTag(entry.rowBytes());
            out.writeUInt64NoTag(entry.version());
            if (entry.isLive()) {
                out.writeUInt64NoTag(entry.createRevision());
                out.writeUInt64NoTag(entry.leaseId());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        size += out.getTotalBytesWritten();
        lastKey = key;
        revisions += count;
        return true;
    }

    int sizeBytes() {
        return size;
    }

    int revisions() {
        return revisions;
    }

    byte[] toRow() {
        return Arrays.copyOf(bytes, size);
    }

    /** Reads the block at {@code rowKey} of the meta table, and appends its entries to the index. */
    static void read(ReadView view, byte[] rowKey, KeyIndex index) throws IOException, StorageException {
        byte[] block = view.get(Tables.META, rowKey);
        if (block == null) {
            throw new IOException("a block is missing");
        }
        CodedInputStream in = CodedInputStream.newInstance(block);
        byte[] key = {};
        while (!in.isAtEnd()) {
            int shared = in.readUInt32();
            int rest = in.readUInt32();
            if (shared < 0 || shared > key.length || rest < 0 || rest > block.length - in.getTotalBytesRead()) {
                throw new IOException("a key is longer than its block");
            }
            key = Arrays.copyOf(key, shared + rest);
            System.arraycopy(block, in.getTotalBytesRead(), key, shared, rest);
            in.skipRawBytes(rest);
            index.append(readEntry(in, key));
        }
    }

    private static KeyEntry readEntry(CodedInputStream in, byte[] key) throws IOException {
        int count = in.readUInt32();
        long word = in.readUInt64();
        KeyEntry entry = new KeyEntry(key, word >>> 1, in.readUInt64(), (word & 1) != 0);
        for (int i = 1; i < count; i++) {
            word += in.readUInt64();
            entry.append(word >>> 1, in.readUInt64(), (word & 1) != 0);
        }
        entry.rowBytes(in.readUInt32());
        long version = in.readUInt64();
        if (version != 0) {
            entry.markLive(in.readUInt64(), version, in.readUInt64());
        }
        return entry;
    }
}

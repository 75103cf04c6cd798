package io.garboard.core.backup;

import io.garboard.core.mvcc.LoadedKeySpace.KeptRows;
import io.garboard.core.row.KeyValueRow;
import io.garboard.core.row.Revision;
import io.garboard.core.row.RowDecryptor;
import io.garboard.core.row.RowDecryptor.UnreadableRowException;
import io.garboard.core.storage.Tables;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.RowCursor;
import io.garboard.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;

/**
 * For each key of a key space, which of its rows is the latest: what the index of a running member tells too, but in a
 * file, since the heap of a running member has no room for another index. Confined to one thread.
 *
 * <p>A table with open addressing. Keys are told apart by 64 bits of a hash whose beginning is chosen anew each time:
 * once in millions of times, two of ten million are taken for one, and the next time they are not.
 *
 * <pre>
 * entry: 8 hash of the key, 0 if free | 8 main revision | 8 sub revision, or -1 - sub revision of a tombstone
 * </pre>
 */
public final class LatestRows implements KeptRows {

    private static final int ENTRY_LONGS = 3;
    private static final int FIRST_ENTRIES = 1 << 16;
    /** What can be mapped at once. */
    private static final int ENTRIES_MAX = 1 << 26;

    private static final int ZEROS_BYTES = 1 << 20;

    private final Path directory;
    private final MessageDigest hash;
    private final byte[] salt = new byte[16];
    private LongBuffer table;
    private int entries = FIRST_ENTRIES;
    private int used;

    /** An empty one; {@code directory}: where its file is, which nobody sees. */
    LatestRows(Path directory) throws IOException {
        this.directory = directory;
        new SecureRandom().nextBytes(salt);
        try {
            this.hash = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
        this.table = map(FIRST_ENTRIES);
    }

    /** Those of a state that nobody changes. Also checks that every row decrypts, which saves a pass over data that is not cached. */
    public static LatestRows of(ReadView view, Path directory, RowDecryptor decryptor)
            throws StorageException, IOException, UnreadableRowException {
        LatestRows latest = new LatestRows(directory);
        KeyValueRow fields = new KeyValueRow();
        try (RowCursor cursor = view.scan(Tables.KEY, new byte[0], null)) {
            while (cursor.next()) {
                byte[] rowKey = cursor.key();
                byte[] row = cursor.value();
                latest.put(fields.read(row).key(), rowKey);
                if (!Revision.isTombstone(rowKey)) {
                    var unused = decryptor.plain(row);
                }
            }
        }
        return latest;
    }

    private LongBuffer map(int count) throws IOException {
        Path file = Files.createTempFile(directory, "latest-", ".rows");
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            long bytes = (long) count * ENTRY_LONGS * Long.BYTES;
            // Written rather than left as a hole: a full disk is an error here, and a crash of the JVM later.
            for (long left = bytes; left > 0; ) {
                left -= channel.write(ByteBuffer.allocate((int) Math.min(left, ZEROS_BYTES)));
            }
            return channel.map(FileChannel.MapMode.READ_WRITE, 0, bytes).asLongBuffer();
        } finally {
            Files.delete(file);
        }
    }

    private long hash(byte[] key) {
        hash.update(salt);
        long value = ByteBuffer.wrap(hash.digest(key)).getLong();
        return value == 0 ? 1 : value;
    }

    /** Where the entry is, or would be. */
    private static int find(LongBuffer table, int entries, long hash) {
        int at = (int) hash & entries - 1;
        while (table.get(at * ENTRY_LONGS) != 0 && table.get(at * ENTRY_LONGS) != hash) {
            at = at + 1 & entries - 1;
        }
        return at * ENTRY_LONGS;
    }

    /** Takes the next row of a key. */
    void put(byte[] key, byte[] rowKey) throws IOException {
        long hashed = hash(key);
        int at = find(table, entries, hashed);
        if (table.get(at) == 0) {
            if (++used > entries / 2) {
                grow();
                at = find(table, entries, hashed);
            }
            table.put(at, hashed);
        }
        table.put(at + 1, Revision.mainOf(rowKey));
        table.put(at + 2, sub(rowKey));
    }

    private static long sub(byte[] rowKey) {
        long sub = Revision.subOf(rowKey);
        return Revision.isTombstone(rowKey) ? -1 - sub : sub;
    }

    private void grow() throws IOException {
        if (entries == ENTRIES_MAX) {
            throw new IOException("there are more than " + ENTRIES_MAX / 2 + " keys");
        }
        LongBuffer larger = map(2 * entries);
        for (int from = 0; from < entries * ENTRY_LONGS; from += ENTRY_LONGS) {
            if (table.get(from) != 0) {
                int to = find(larger, 2 * entries, table.get(from));
                larger.put(to, table.get(from));
                larger.put(to + 1, table.get(from + 1));
                larger.put(to + 2, table.get(from + 2));
            }
        }
        table = larger;
        entries *= 2;
    }

    @Override
    public boolean isKept(byte[] key, byte[] rowKey) {
        int at = find(table, entries, hash(key));
        return table.get(at + 2) >= 0
                && table.get(at + 1) == Revision.mainOf(rowKey)
                && table.get(at + 2) == Revision.subOf(rowKey);
    }
}

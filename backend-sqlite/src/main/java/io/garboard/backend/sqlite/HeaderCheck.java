package io.garboard.backend.sqlite;

import io.garboard.spi.storage.StorageException;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Validates a database file before SQLite opens it, because SQLite would treat a file that is truncated near its start
 * as an empty database, and initialize it. It would treat an unknown write version like a read-only disk.
 *
 * <pre>
 *  0 "SQLite format 3" and a zero byte     16 page size u16 (1 means 65,536)     18 write version u8
 * 28 pages u32     68 application u32      all big-endian: https://sqlite.org/fileformat.html
 * </pre>
 */
final class HeaderCheck {

    /** The SQLite application id of this backend's databases: "Garb" in ASCII. */
    static final int APPLICATION = 0x47617262;

    private static final int HEADER_BYTES = 100;
    private static final byte[] MAGIC = "SQLite format 3\0".getBytes(StandardCharsets.US_ASCII);
    private static final int PAGE_SIZE_AT = 16;
    private static final int WRITE_VERSION_AT = 18;
    private static final int WRITE_VERSION_MAX = 2;
    private static final int PAGES_AT = 28;
    private static final int APPLICATION_AT = 68;

    private HeaderCheck() {}

    /**
     * Validates the header and length of {@code file}. No connection of this process may have the file open, because
     * closing it here would release SQLite's locks.
     *
     * @param wal SQLite's WAL; unless it is empty, the database may validly be shorter than its header says
     * @throws StorageException CORRUPT if the header is invalid or the file is truncated
     */
    static void check(Path file, Path wal) throws StorageException {
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            byte[] bytes = new byte[HEADER_BYTES];
            in.readFully(bytes);
            ByteBuffer header = ByteBuffer.wrap(bytes);
            if (!header.slice(0, MAGIC.length).equals(ByteBuffer.wrap(MAGIC))) {
                throw corrupt(file, "it has no SQLite header");
            }
            if (header.getInt(APPLICATION_AT) != APPLICATION
                    || Byte.toUnsignedInt(header.get(WRITE_VERSION_AT)) > WRITE_VERSION_MAX) {
                throw corrupt(file, "its header is invalid, or it is not a database of this backend");
            }
            long pageBytes = header.getShort(PAGE_SIZE_AT) == 1 ? 65_536 : header.getShort(PAGE_SIZE_AT);
            long expected = Integer.toUnsignedLong(header.getInt(PAGES_AT)) * pageBytes;
            boolean walIsEmpty = Files.notExists(wal) || Files.size(wal) == 0;
            if (walIsEmpty && in.length() < expected) {
                throw corrupt(file, "it has " + in.length() + " of " + expected + " bytes: it has been cut off");
            }
        } catch (EOFException _) {
            throw corrupt(file, "it ends within its header");
        } catch (IOException e) {
            throw SqliteFailures.of(e, "read", file);
        }
    }

    private static StorageException corrupt(Path file, String what) {
        return StorageException.damage(SqliteFailures.corruption(file, what));
    }
}

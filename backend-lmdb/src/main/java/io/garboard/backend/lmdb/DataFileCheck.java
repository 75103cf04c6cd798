package io.garboard.backend.lmdb;

import io.garboard.spi.storage.StorageException;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * Validates a data file before LMDB maps it. LMDB trusts its file, so a missing page or a bad pointer would kill the
 * process with a signal.
 *
 * <p>Both meta pages must be valid, and all pages reachable from the newer one must pass {@link TreeCheck}. This reads
 * all pages in use except the bulk of large values, at the disk's speed or about 5 GB per CPU second. The file may be
 * shorter than its meta page says, if the missing pages are free.
 *
 * <pre>
 * meta page   0 page number u64, 10 flags u16, 16 magic u32, 20 version u32, 24 address u64, 32 map size u64,
 *            40 free list {@link TreeRecord}, 88 main TreeRecord, 136 last page u64, 144 transaction u64
 * </pre>
 */
final class DataFileCheck {

    private static final int META_BYTES = 152;
    private static final int FLAGS_AT = 10;
    private static final int META = 0x08;
    private static final int MAGIC_AT = 16;
    private static final int MAGIC = 0xBEEFC0DE;
    private static final int VERSION_AT = 20;
    private static final int VERSION = 1;
    private static final int FREE_TREE_AT = 40;

    /** The offset of the flags that the file was created with. Wrong flags would make LMDB map it differently. */
    private static final int FILE_FLAGS_AT = 44;

    private static final int INTEGER_KEY = 0x08;
    private static final int NO_SUBDIRECTORY = 0x4000;

    private static final int MAIN_TREE_AT = 88;
    private static final int LAST_PAGE_AT = 136;
    private static final int TRANSACTION_AT = 144;
    private static final int PAGE_BYTES_MIN = 256;
    private static final int PAGE_BYTES_MAX = 32_768;

    private DataFileCheck() {}

    /**
     * Validates the meta pages and the trees of {@code file}.
     *
     * @throws StorageException CORRUPT if LMDB must not open the file
     */
    static void check(Path file) throws StorageException {
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            check(in);
        } catch (DamagedException e) {
            throw corrupt(file, String.valueOf(e.getMessage()), e);
        } catch (EOFException e) {
            throw corrupt(file, "it is truncated", e);
        } catch (IOException e) {
            throw LmdbFailures.of(e, "read", file);
        }
    }

    private static void check(RandomAccessFile in) throws IOException, DamagedException {
        ByteBuffer first = meta(new PageFile(in, META_BYTES), 0);
        int pageBytes = first.getInt(FREE_TREE_AT);
        boolean validPageSize =
                Integer.bitCount(pageBytes) == 1 && pageBytes >= PAGE_BYTES_MIN && pageBytes <= PAGE_BYTES_MAX;
        DamagedException.unless(validPageSize, 0, "has an invalid page size");
        PageFile file = new PageFile(in, pageBytes);
        ByteBuffer second = meta(file, pageBytes);
        DamagedException.unless(second.getInt(FREE_TREE_AT) == pageBytes, 1, "has a different page size than page 0");
        boolean firstIsNewer = first.getLong(TRANSACTION_AT) >= second.getLong(TRANSACTION_AT);
        ByteBuffer newer = firstIsNewer ? first : second;
        long lastPage = newer.getLong(LAST_PAGE_AT);
        DamagedException.unless(
                lastPage > 0 && lastPage < Integer.MAX_VALUE, firstIsNewer ? 0 : 1, "has an invalid last page number");
        new TreeCheck(file, lastPage).check(TreeRecord.at(newer, FREE_TREE_AT), TreeRecord.at(newer, MAIN_TREE_AT));
    }

    private static ByteBuffer meta(PageFile file, long position) throws IOException, DamagedException {
        ByteBuffer page = file.bytes(position, META_BYTES);
        boolean good = (page.getShort(FLAGS_AT) & META) != 0
                && page.getInt(MAGIC_AT) == MAGIC
                && page.getInt(VERSION_AT) == VERSION
                && (page.getShort(FILE_FLAGS_AT) & ~NO_SUBDIRECTORY) == INTEGER_KEY;
        DamagedException.unless(good, position == 0 ? 0 : 1, "is not a valid meta page");
        return page;
    }

    private static StorageException corrupt(Path file, String what, Exception cause) {
        return StorageException.damage(
                "data file " + file + " is corrupt: " + what + ": restore from a backup or from another member", cause);
    }
}

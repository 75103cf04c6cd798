package io.garboard.backend.lmdb;

import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageSize;
import io.garboard.spi.storage.WriteBatch;
import org.lmdbjava.EnvInfo;

/**
 * Reserves part of LMDB's map for deletes. LMDB copies every page that it changes, so a completely full map cannot even
 * delete rows.
 *
 * <p>A batch with more puts than deletes is refused if it could grow the file beyond 80% of the map, unless it fits
 * into half of the file's free pages and the file takes at most 90% of the map. Other batches may use the whole map.
 */
final class Headroom {

    private static final long PAGES_PER_COMMIT = 16;
    private static final long BYTES_PER_ROW = 64;

    private Headroom() {}

    /** Throws FULL if {@code batch} is mostly puts, and could use the part of the map that is reserved for deletes. */
    static void check(WriteBatch batch, EnvInfo info, StorageSize size, Generation generation) throws StorageException {
        long pageBytes = generation.pageBytes();
        long mapPages = info.mapSize / pageBytes;
        long usedPages = info.lastPageNumber + 1;
        long estimatedPages = estimatedPages(batch, pageBytes);
        if (usedPages + estimatedPages <= mapPages * 8 / 10 || !grows(batch)) {
            return;
        }
        long freePages = usedPages - size.inUseBytes() / pageBytes;
        if (estimatedPages <= freePages / 2 && usedPages <= mapPages * 9 / 10) {
            return;
        }
        throw new StorageException(
                StorageException.Kind.FULL,
                "data file " + generation.file() + " has taken " + usedPages * pageBytes + " of " + info.mapSize
                        + " bytes of its map, and the rest is reserved for deletes: delete and compact, or raise "
                        + LmdbOptions.MAP_SIZE.name());
    }

    /** Generously estimates the pages that a batch needs, by assuming that they are only half full. */
    private static long estimatedPages(WriteBatch batch, long pageBytes) {
        return PAGES_PER_COMMIT + 2 * (batch.sizeBytes() + BYTES_PER_ROW * batch.size()) / pageBytes;
    }

    private static boolean grows(WriteBatch batch) {
        return batch.puts() > batch.size() - batch.puts();
    }
}

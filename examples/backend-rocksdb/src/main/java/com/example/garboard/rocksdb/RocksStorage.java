package com.example.garboard.rocksdb;

import io.garboard.spi.storage.DirectoryLock;
import io.garboard.spi.storage.ReadView;
import io.garboard.spi.storage.StateMachineStorage;
import io.garboard.spi.storage.StorageException;
import io.garboard.spi.storage.StorageException.Kind;
import io.garboard.spi.storage.StorageFiles;
import io.garboard.spi.storage.StorageSize;
import io.garboard.spi.storage.WriteBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.FlushOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** The RocksDB backend. Commits go to the memtable, which {@link #sync} flushes. A crash loses unflushed commits. */
final class RocksStorage implements StateMachineStorage {

    private static final long MIB = 1 << 20;
    private static final long COMPACTION_BYTES_MAX = 512 * MIB;

    private final Set<RocksView> views = ConcurrentHashMap.newKeySet();
    private final Path files;
    private final Path closedAt;
    private final DirectoryLock lock;
    private final NativeCalls calls;
    private final RocksDB db;

    RocksStorage(Path directory, DirectoryLock lock, long cacheBytes) throws StorageException {
        this.lock = lock;
        // Use a subdirectory, because RocksDB's LOCK file would clash with Garboard's.
        files = directory.resolve("db");
        closedAt = directory.resolve("closed-at");
        calls = new NativeCalls(files);
        db = calls.call(() -> open(directory, cacheBytes));
    }

    private RocksDB open(Path directory, long cacheBytes) throws RocksDBException, IOException {
        Files.createDirectories(
                files, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        StorageFiles.force(directory);
        byte[] sequence = Files.notExists(closedAt) ? new byte[0] : Files.readAllBytes(closedAt);
        // The database copies the options, and shares ownership of the cache and the filter.
        try (Options options = new Options();
                LRUCache cache = new LRUCache(cacheBytes);
                BloomFilter filter = new BloomFilter(10);
                Stream<Path> existing = Files.list(files)) {
            options.setCreateIfMissing(
                            existing.noneMatch(file -> file.toString().endsWith(".sst")))
                    .setTableFormatConfig(
                            new BlockBasedTableConfig().setBlockCache(cache).setFilterPolicy(filter))
                    // No compression, so that file sizes stay comparable with the live bytes.
                    .setCompressionType(CompressionType.NO_COMPRESSION)
                    .setWriteBufferSize(16 * MIB)
                    .setTargetFileSizeBase(16 * MIB)
                    .setMaxBytesForLevelBase(64 * MIB)
                    .setMaxCompactionBytes(COMPACTION_BYTES_MAX)
                    .setAllowFAllocate(false)
                    // Flush incrementally: one large fsync would delay the fsyncs of Garboard's WAL.
                    .setBytesPerSync(MIB)
                    .setMaxLogFileSize(MIB)
                    .setKeepLogFileNum(2);
            RocksDB opened = RocksDB.open(options, files.toString());
            // RocksDB treats a truncated MANIFEST as a torn write, and silently opens an older state.
            if (sequence.length == Long.BYTES
                    && opened.getLatestSequenceNumber()
                            < ByteBuffer.wrap(sequence).getLong()) {
                opened.close();
                throw new RocksDBException("the MANIFEST lacks writes that it had at the last close");
            }
            return opened;
        }
    }

    @Override
    public void commit(WriteBatch batch) throws StorageException {
        calls.run(() -> {
            if (batch.isEmpty()) {
                return;
            }
            requireSpace(batch.sizeBytes() + (batch.puts() == 0 ? 0 : compactionBytes()));
            try (CountingBatch counting = new CountingBatch(db, calls)) {
                batch.forEach(counting);
                counting.write();
            }
        });
    }

    /** Throws FULL if the disk lacks space. RocksDB would notice only in a flush, after it has accepted the batch. */
    private void requireSpace(long bytes) throws RocksDBException, StorageException {
        long needed = bytes + memtableBytes() + 4 * MIB;
        if (files.toFile().getUsableSpace() < needed) {
            throw new StorageException(
                    Kind.FULL, "RocksDB needs " + needed + " free bytes in " + files + ": free disk space");
        }
    }

    private long compactionBytes() throws RocksDBException {
        return Math.min(db.getLongProperty("rocksdb.live-sst-files-size"), COMPACTION_BYTES_MAX);
    }

    private long memtableBytes() throws RocksDBException {
        return db.getLongProperty("rocksdb.cur-size-all-mem-tables");
    }

    @Override
    public void sync() throws StorageException {
        calls.run(this::flush);
    }

    private void flush() throws RocksDBException {
        try (FlushOptions options = new FlushOptions()) {
            db.flush(options.setWaitForFlush(true).setAllowWriteStall(true));
        }
    }

    @Override
    public ReadView openReadView() throws StorageException {
        return calls.call(() -> new RocksView(db, calls, views));
    }

    @Override
    public StorageSize size() throws StorageException {
        return calls.call(() -> {
            long live = CountingBatch.liveBytes(db);
            return new StorageSize(Math.max(live, allocatedBytes()), live);
        });
    }

    private long allocatedBytes() throws RocksDBException {
        return memtableBytes() + db.getLongProperty("rocksdb.live-sst-files-size");
    }

    @Override
    public long reclaimSpace(long stepBytesMax) throws StorageException {
        return reclaimSpace(stepBytesMax, () -> false);
    }

    @Override
    public long reclaimSpace(long stepBytesMax, BooleanSupplier unwanted) throws StorageException {
        return calls.call(() -> {
            long before = allocatedBytes();
            long worthwhile = Math.max(MIB, before / 10);
            if (before - CountingBatch.liveBytes(db) < worthwhile) {
                return 0L;
            }
            requireSpace(compactionBytes());
            long freed = compact(unwanted) ? before - allocatedBytes() : 0;
            return freed < worthwhile ? 0 : freed;
        });
    }

    /** Compacts on another thread, so that the calling thread can cancel. Returns false if it was canceled. */
    private boolean compact(BooleanSupplier unwanted) throws StorageException {
        try (CompactRangeOptions options = new CompactRangeOptions()) {
            options.setBottommostLevelCompaction(CompactRangeOptions.BottommostLevelCompaction.kForceOptimized);
            // This call attaches the cancel flag to the options, which must happen before RocksDB copies them.
            options.setCanceled(false);
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            Runnable compaction = () -> {
                try {
                    db.compactRange(db.getDefaultColumnFamily(), null, null, options);
                    done.complete(true);
                } catch (Throwable e) {
                    done.completeExceptionally(e);
                }
            };
            new Thread(compaction, "rocksdb-reclaim").start();
            try {
                // Uses join, which ignores interrupts, because the options must outlive the compaction.
                while (!done.copy()
                        .completeOnTimeout(false, 10, TimeUnit.MILLISECONDS)
                        .join()) {
                    if (calls.isClosed() || unwanted.getAsBoolean()) {
                        options.setCanceled(true);
                    }
                }
            } catch (CompletionException e) {
                if (!options.canceled()) {
                    throw calls.translate(Objects.requireNonNull(e.getCause()));
                }
            }
            return !options.canceled();
        }
    }

    @Override
    public void close() throws StorageException {
        calls.close(() -> {
            try (lock;
                    db) {
                views.forEach(RocksView::free);
                flush();
                // The next open uses this sequence number only as a lower bound, so the file needs no fsync.
                Files.write(
                        closedAt,
                        ByteBuffer.allocate(Long.BYTES)
                                .putLong(db.getLatestSequenceNumber())
                                .array());
            }
        });
    }
}

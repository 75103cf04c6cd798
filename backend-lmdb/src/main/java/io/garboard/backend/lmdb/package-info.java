/**
 * The default backend, which keeps Garboard's state in LMDB, a memory-mapped copy-on-write B+tree.
 *
 * <p>{@link io.garboard.backend.lmdb.LmdbStorageProvider} opens an {@link io.garboard.backend.lmdb.LmdbStorage}. A
 * {@link io.garboard.backend.lmdb.Generation} is one open data file, which {@link io.garboard.backend.lmdb.Compaction}
 * replaces with a smaller one. {@link io.garboard.backend.lmdb.RowKey} fits keys of any length into LMDB's 1 to 511
 * bytes.
 *
 * <p>LMDB has no checksums. This backend detects corrupt meta pages, a corrupt tree structure and a truncated file, but
 * not a flipped bit within a value.
 */
@NullMarked
package io.garboard.backend.lmdb;

import org.jspecify.annotations.NullMarked;

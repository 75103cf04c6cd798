/**
 * The write-ahead log (WAL), which is the only thing that is fsynced on the write path.
 *
 * <p>Start at {@link io.garboard.core.wal.WriteAheadLog}. The layout on disk is described in
 * {@link io.garboard.core.wal.Segment} and {@link io.garboard.core.wal.Frame}.
 */
@NullMarked
package io.garboard.core.wal;

import org.jspecify.annotations.NullMarked;

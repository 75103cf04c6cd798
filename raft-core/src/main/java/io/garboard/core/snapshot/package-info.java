/**
 * Snapshots for members that are too far behind to catch up from the log. The leader copies one view of its backend to
 * a backend-independent file. The receiver verifies the file, builds a new backend from it, and swaps that in.
 *
 * <p>Start at {@link io.garboard.core.snapshot.SnapshotFormat} for the file,
 * {@link io.garboard.core.snapshot.OutgoingSnapshots} for the leader's side,
 * {@link io.garboard.core.snapshot.IncomingSnapshots} for the follower's, and
 * {@link io.garboard.core.snapshot.BackendInstaller} for the swap and its crash safety.
 */
@NullMarked
package io.garboard.core.snapshot;

import org.jspecify.annotations.NullMarked;

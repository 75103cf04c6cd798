/**
 * A member's files. {@link Name} lists them, {@link DataDir} locates them, and {@link Swap} moves, replaces or deletes
 * a whole backend or WAL. The package {@code io.garboard.lifecycle.startup} decides what to do with them.
 */
@NullMarked
package io.garboard.core.datadir;

import org.jspecify.annotations.NullMarked;

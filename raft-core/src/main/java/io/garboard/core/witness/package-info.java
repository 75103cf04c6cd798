/** The witness's files in the backup store, by which one of two voters may go on alone. The rules are in {@code raft}. */
@NullMarked
package io.garboard.core.witness;

import org.jspecify.annotations.NullMarked;

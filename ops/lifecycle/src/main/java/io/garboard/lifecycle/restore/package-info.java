/** Restores a member's data from a snapshot or the backup store, for commands and for self-managed members. */
@NullMarked
package io.garboard.lifecycle.restore;

import org.jspecify.annotations.NullMarked;

/** Makes a member's data out of a snapshot or the backup store: for a command, and for a self-managed member's setting. */
@NullMarked
package io.garboard.lifecycle.restore;

import org.jspecify.annotations.NullMarked;

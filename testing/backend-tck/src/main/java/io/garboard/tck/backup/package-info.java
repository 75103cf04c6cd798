/** The kit that every store of backups must pass. */
@NullMarked
package io.garboard.tck.backup;

import org.jspecify.annotations.NullMarked;

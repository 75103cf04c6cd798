/** Snapshots and backups as sources for {@code garboard history} and {@code garboard undelete}. */
@NullMarked
package io.garboard.server.history;

import org.jspecify.annotations.NullMarked;

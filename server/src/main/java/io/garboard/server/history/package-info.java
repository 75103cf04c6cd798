/** Snapshots and backups as sources for the commands history and undelete. */
@NullMarked
package io.garboard.server.history;

import org.jspecify.annotations.NullMarked;

/** Disk latency statistics, which the Raft node measures and the services report. */
@NullMarked
package io.garboard.core.disk;

import org.jspecify.annotations.NullMarked;

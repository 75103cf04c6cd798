/**
 * The process lifecycle: locking the data directory, starting, announcing readiness, shutting down on a signal, and
 * halting on a fault. A {@link io.garboard.server.launch.ServerAssembly} builds the server itself.
 */
@NullMarked
package io.garboard.server.launch;

import org.jspecify.annotations.NullMarked;

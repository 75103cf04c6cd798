/**
 * The entry point. {@link io.garboard.server.Garboard} reads the configuration and passes it to
 * {@link io.garboard.server.launch.ServerProcess}.
 */
@NullMarked
package io.garboard.server;

import org.jspecify.annotations.NullMarked;

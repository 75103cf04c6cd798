/**
 * Interprets the flags. {@link io.garboard.server.config.ConfigLoader} converts the command line, the environment and
 * the configuration file into the configuration of the {@code raft-core} and {@code proxy} modules.
 */
@NullMarked
package io.garboard.server.config;

import org.jspecify.annotations.NullMarked;

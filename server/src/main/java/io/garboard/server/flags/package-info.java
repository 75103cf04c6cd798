/**
 * The definitions of the server's flags ({@link io.garboard.server.flags.ServerFlags}), and their parsing from Go-style
 * arguments and environment variables. Package {@code config} interprets the values.
 */
@NullMarked
package io.garboard.server.flags;

import org.jspecify.annotations.NullMarked;

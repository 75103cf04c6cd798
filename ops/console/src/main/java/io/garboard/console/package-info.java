/**
 * Diagnostics for the web console and the CLI: a member's storage usage, traffic and health. This package accesses the
 * member only through its service interfaces.
 */
@NullMarked
package io.garboard.console;

import org.jspecify.annotations.NullMarked;

/** Serves the web console, and controls access to it. */
@NullMarked
package io.garboard.proxy.console;

import org.jspecify.annotations.NullMarked;

/** The console in a real browser. */
@NullMarked
package io.garboard.conformance.console;

import org.jspecify.annotations.NullMarked;

/** The versions of an object and the changes under a prefix, read as {@code garboard history} reads them. */
@NullMarked
package io.garboard.console.history;

import org.jspecify.annotations.NullMarked;

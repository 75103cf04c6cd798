/** Who reads and writes what, while somebody wants to know. */
@NullMarked
package io.garboard.console.traffic;

import org.jspecify.annotations.NullMarked;

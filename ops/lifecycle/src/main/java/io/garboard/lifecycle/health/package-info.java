/** The checks of {@code garboard status} that detect backup problems and unfinished recoveries. */
@NullMarked
package io.garboard.lifecycle.health;

import org.jspecify.annotations.NullMarked;

/** The checks behind {@code garboard status} that find a recovery or a membership change unfinished. */
@NullMarked
package io.garboard.lifecycle.health;

import org.jspecify.annotations.NullMarked;
